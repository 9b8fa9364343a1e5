// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol;
using Raft.Protocol.V1;
using Raft.Storage.Ordered;
using Raft.Transport;
using Raft.Transport.Connections;
using Raft.Transport.Messages;
using Raft.Transport.Snapshots;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>
/// Fuzzes snapshot parts, encoded as repeated field 1 of a protobuf message. They are written to a real staging directory. If the first
/// byte is odd, the chunk checksums are recomputed.
/// </summary>
internal sealed class SnapshotTarget : IFuzzTarget
{
    private static readonly PeerOptions Options = new() { ClusterId = 7, Self = new(1) };

    public string Name => "snapshot";

    public long AllocationBytesMax => 32 << 20;

    public IEnumerable<(string Name, byte[] Input)> CreateSeeds()
    {
        var start = new SnapshotPart
        {
            Start = MessageMapping.ToWire(new()
            {
                Kind = MessageKind.SnapshotRequest,
                From = new(2),
                To = new(1),
                Term = new(3),
                Snapshot = new(new(new(3), new(9)), new([new(1), new(2)], [new(3)])),
            }),
        };
        var end = new SnapshotPart { End = true };
        SnapshotPart[] complete =
        [
            start, Chunk("000008.sst", 300), Chunk("000008.sst", 50), .. SampleStore.Files.Select(file => Chunk(file.Key, file.Value)), end,
        ];
        yield return ("complete", Pack(0, complete));
        yield return ("complete-corrected", Pack(1, complete));
        yield return ("two", Pack(0, [.. complete, .. complete]));
        yield return ("without-end", Pack(0, complete[..^1]));
        yield return ("without-start", Pack(0, complete[1..]));
        yield return ("outside", Pack(0, [start, Chunk("../outside", 4), end]));
        yield return ("absolute", Pack(0, [start, Chunk("/tmp/outside", 4), end]));
        yield return ("continued-file", Pack(0, [start, Chunk("a", 4), Chunk("b", 4), Chunk("a", 4), end]));
    }

    public string Run(byte[] input)
    {
        if (input.Length == 0 || WireField.TryParse(input.AsSpan(1)) is not { } fields)
            return "rejected (not a message)";
        using var directory = new StagingDirectory();
        var inbox = new CallbackInbox(directory, _ => throw new FuzzFindingException("a part of a snapshot was delivered as a message"));
        var outcome = Receive(fields, correctsChecksums: input[0] % 2 == 1, inbox);
        directory.AssertEmpty();
        return outcome;
    }

    private static string Receive(IEnumerable<WireField> fields, bool correctsChecksums, CallbackInbox inbox)
    {
        var completed = 0;
        using var receiver = new IncomingSnapshots(new(2), Options, inbox, NullLogger.Instance);
        try
        {
            foreach (var field in fields)
            {
                var part = SnapshotPart.Parser.ParseFrom(field.Payload ?? []);
                if (correctsChecksums && part.Chunk is { } chunk)
                    chunk.Checksum = Crc32C.Compute(chunk.Data.Span);
                if (receiver.AddAsync(part, CancellationToken.None).AsTask().GetAwaiter().GetResult())
                    completed++;
            }
        }
        catch (Exception error) when (error is InvalidDataException or InvalidProtocolBufferException)
        {
            return "rejected (invalid part)";
        }
        catch (PeerRejectedException error)
        {
            throw new FuzzFindingException($"an invalid snapshot is reported as a failure of the disk: {error.Message}");
        }

        if (completed != inbox.SnapshotCount)
            throw new FuzzFindingException($"{completed} snapshots were acknowledged, but {inbox.SnapshotCount} delivered");
        return completed > 0 ? "accepted" : "rejected (incomplete)";
    }

    private static SnapshotPart Chunk(string file, int bytes)
    {
        var data = new byte[bytes];
        new Random(bytes).NextBytes(data);
        return Chunk(file, data);
    }

    private static SnapshotPart Chunk(string file, byte[] data)
    {
        return new() { Chunk = new() { File = file, Data = ByteString.CopyFrom(data), Checksum = Crc32C.Compute(data) } };
    }

    private static byte[] Pack(byte mode, IEnumerable<SnapshotPart> parts) =>
        [mode, .. WireField.Encode(parts.Select(static part => new WireField(0x0A, 0, part.ToByteArray())))];

    /// <summary>A staging directory nested in an otherwise empty parent, so that files written outside it can be detected.</summary>
    private sealed class StagingDirectory : ISnapshotReceiver, IDisposable
    {
        private readonly DirectoryInfo _outer = Directory.CreateTempSubdirectory("raft-fuzzing-");

        public IReceivedSnapshot Begin() => new StagedSnapshot(Path.Combine(_outer.FullName, "staging"));

        /// <summary>Checks that all snapshots have been deleted.</summary>
        public void AssertEmpty()
        {
            if (_outer.EnumerateFileSystemInfos().Any())
                throw new FuzzFindingException("a snapshot left files behind, or wrote files outside its directory");
        }

        public void Dispose() => _outer.Delete(recursive: true);
    }
}
