// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Raft.AgentApi;
using Raft.Protocol.V1;
using ZstdSharp;

namespace Raft.Agent.Layout;

/// <summary>Consecutive committed log entries, stored as one immutable object.</summary>
/// <param name="Previous">The position of the chain before the first entry.</param>
internal sealed record ArchiveSegment(ChainPosition Previous, IReadOnlyList<RaftEntry> Entries)
{
    /// <summary>The total entry size, in bytes, at which the archiver completes a segment.</summary>
    public const int TargetBytes = 4 * 1024 * 1024;

    /// <summary>Maximum segment size. It allows for a 128 MiB request that is added to an almost full segment.</summary>
    private const int BytesMax = 144 * 1024 * 1024;

    /// <summary>
    /// The salt size in bytes. The salt prevents attackers from guessing an encrypted segment's content from the checksum in its name.
    /// </summary>
    private const int SaltBytes = 16;

    public static async Task<ArchiveSegment> ReadAsync(
        BackupRepository repository, SegmentName name, CancellationToken cancellationToken) =>
        Parse(name, await DownloadAsync(repository, name, cancellationToken));

    public static async Task<ArraySegment<byte>> DownloadAsync(
        BackupRepository repository, SegmentName name, CancellationToken cancellationToken)
    {
        await using var stream = await repository.OpenAsync(name.ToString(), cancellationToken);
        return await stream.ReadToEndAsync(name.ToString(), BytesMax, cancellationToken);
    }

    public static ArchiveSegment Parse(SegmentName name, ArraySegment<byte> content)
    {
        var path = name.ToString();
        if (ComputeChecksum(name, content) != name.Checksum)
            throw ObjectFormat.Damaged(path, "its content does not match the checksum in its name");

        try
        {
            return Decode(name, content);
        }
        catch (Exception error) when (error is IOException or ZstdException or FormatException)
        {
            throw ObjectFormat.Damaged(path, error.Message, error);
        }
    }

    /// <summary>Uploads the segment, which must have at least one entry.</summary>
    public async Task<StoredSegment> WriteAsync(BackupRepository repository, ClusterLocation cluster, CancellationToken cancellationToken)
    {
        var content = Encode();
        var name = new SegmentName(cluster, Previous.Chain, Entries[0].Index, Entries[^1].Index, Checksum: "");
        name = name with { Checksum = ComputeChecksum(name, content) };
        var stored = await repository.EncryptAsync(name.ToString(), content, cancellationToken);
        await repository.Store.TryCreateAsync(name.ToString(), stored, cancellationToken);
        return new StoredSegment(name, stored.Length);
    }

    private byte[] Encode()
    {
        using var content = new MemoryStream();
        using var writer = new BinaryWriter(content);
        using var compressor = new Compressor(ObjectFormat.CompressionLevel);
        writer.Write(ObjectFormat.Version);
        writer.Write(ObjectFormat.OldestReader);
        writer.Write(RandomNumberGenerator.GetBytes(SaltBytes));
        writer.Write(Previous.Term);
        writer.Write(Convert.FromHexString(Previous.Hash));
        writer.Write(compressor.Wrap(new LogEntries { Entries = { Entries } }.ToByteArray()));
        return content.ToArray();
    }

    private static ArchiveSegment Decode(SegmentName name, ArraySegment<byte> content)
    {
        using var reader = new BinaryReader(new MemoryStream(content.Array!, content.Offset, content.Count));
        ObjectFormat.CheckVersion(name.ToString(), reader.ReadInt32(), reader.ReadString());
        reader.ReadBytes(SaltBytes);
        var previous = new ChainPosition(
            name.Chain, name.First - 1, reader.ReadUInt64(), Convert.ToHexStringLower(reader.ReadBytes(SHA256.HashSizeInBytes)));

        using var decompressor = new Decompressor();
        var entries = LogEntries.Parser.ParseFrom(decompressor.Unwrap(content.AsSpan((int)reader.BaseStream.Position), BytesMax)).Entries;
        if ((ulong)entries.Count != name.Last - previous.Index || !AreConsecutive(entries, name.First))
            throw new FormatException("it does not contain the entries that its name specifies");
        return new ArchiveSegment(previous, entries);
    }

    public static bool AreConsecutive(IEnumerable<RaftEntry> entries, ulong first) =>
        entries.Index().All(entry => entry.Item.Index == first + (ulong)entry.Index);

    private static string ComputeChecksum(SegmentName name, ReadOnlySpan<byte> content)
    {
        using var sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        sha256.AppendData(Encoding.UTF8.GetBytes(name.Stem));
        sha256.AppendData(content);
        return Convert.ToHexStringLower(sha256.GetHashAndReset());
    }
}

internal sealed record StoredSegment(SegmentName Name, long Bytes);
