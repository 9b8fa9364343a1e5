// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.InMemory;
using Raft.Protocol.V1;
using Raft.Storage;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>
/// Fuzzes small on-disk records. The first byte selects the kind: a configuration change in the log, the identity file, or the identity
/// file with a recomputed checksum.
/// </summary>
internal sealed class RecordTarget : IFuzzTarget
{
    public string Name => "record";

    public long AllocationBytesMax => 4 << 20;

    public IEnumerable<(string Name, byte[] Input)> CreateSeeds()
    {
        var member = new MemberChange { Member = new() { ID = 5, Name = "five", PeerURLs = { "http://five:2380" } } };
        yield return ("change", [0, .. new ConfigurationChange(ConfigurationChangeKind.AddLearner, new(5), member.ToByteArray()).Encode()]);

        var disk = new InMemoryDisk();
        IdentityFile.Write(disk, new()
        {
            ClusterId = 7,
            MemberId = 1,
            Name = "one",
            FormedCluster = true,
            InitialMembers = [new(1, "one", ["http://one:2380"], false)],
        });
        yield return ("identity", [1, .. disk[IdentityFile.Name]]);
        yield return ("identity-corrected", [2, .. disk[IdentityFile.Name]]);
        yield return ("identity-empty", [2, .. """{"version":1}"""u8, (byte)'\n']);
        yield return ("identity-null", [2, .. """{"version":1,"identity":null}"""u8, (byte)'\n']);
        yield return ("identity-null-name", [2, .. """{"version":1,"identity":{"clusterId":1,"memberId":1,"name":null,"formedCluster":true,"initialMembers":[]}}"""u8, (byte)'\n']);
        yield return ("identity-null-members", [2, .. """{"version":1,"identity":{"clusterId":1,"memberId":1,"name":"a","formedCluster":true,"initialMembers":null}}"""u8, (byte)'\n']);
        yield return ("identity-null-member", [2, .. """{"version":1,"identity":{"clusterId":1,"memberId":1,"name":"a","formedCluster":true,"initialMembers":[null]}}"""u8, (byte)'\n']);
    }

    public string Run(byte[] input)
    {
        var bytes = input.AsSpan(Math.Min(1, input.Length)).ToArray();
        return (input.Length > 0 ? input[0] % 3 : 0) switch
        {
            0 => ReadChange(bytes),
            1 => ReadIdentity(bytes),
            _ => ReadIdentity(CorrectChecksum(bytes)),
        };
    }

    private static string ReadChange(byte[] bytes)
    {
        try
        {
            var change = ConfigurationChange.Decode(bytes);
            return change.Encode().AsSpan().SequenceEqual(bytes)
                ? "accepted"
                : throw new FuzzFindingException("a configuration change is different after decoding and encoding it");
        }
        catch (InvalidDataException)
        {
            return "rejected (change)";
        }
    }

    private static string ReadIdentity(byte[] bytes)
    {
        var disk = new InMemoryDisk { [IdentityFile.Name] = bytes };
        try
        {
            var identity = IdentityFile.Read(disk).Identity;
            return identity is { Name: not null, InitialMembers: { } members }
                && members.All(member => member is { Name: not null, PeerUrls: not null })
                ? "accepted"
                : throw new FuzzFindingException("an incomplete identity is accepted");
        }
        catch (Protocol.NewerDataException)
        {
            return "rejected (identity: newer version)";
        }
        catch (DataDirectoryException rejection)
        {
            return $"rejected (identity: {rejection.Problem})";
        }
    }

    private static byte[] CorrectChecksum(byte[] bytes)
    {
        var end = Array.IndexOf(bytes, (byte)'\n');
        var json = end < 0 ? bytes : bytes[..end];
        return [.. json, .. System.Text.Encoding.ASCII.GetBytes($"\ncrc32c {Protocol.Crc32C.Compute(json):x8}\n")];
    }
}
