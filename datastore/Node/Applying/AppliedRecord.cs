// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Migration;
using Raft.Serving;
using Configuration = Raft.Consensus.Configuration;
using WireConfiguration = Raft.Protocol.V1.ConfigurationRecord;

namespace Raft.Node.Applying;

/// <summary>
/// Records how much of the log has been applied to the store. The record is written in the same atomic batch as the data, so they are
/// consistent after any crash.
/// </summary>
/// <param name="Last">The last applied entry.</param>
/// <param name="Configuration">The configuration as of this entry.</param>
internal sealed record AppliedRecord(EntryId Last, Configuration Configuration)
{
    private const int HeaderBytes = 2 * sizeof(ulong);

    /// <summary>The record of an empty store.</summary>
    public static AppliedRecord None { get; } = new(EntryId.Zero, Configuration.Empty);

    /// <summary>The cluster version as of this entry. In a migrated store, it is below the oldest one until the next raise.</summary>
    public uint ClusterVersion { get; init; } = Protocol.ClusterVersion.Oldest;

    public static ReadOnlySpan<byte> Key => "applied"u8;

    public static AppliedRecord Read(ConcurrentStore store)
    {
        using var view = store.OpenView();
        return Read(view);
    }

    public static AppliedRecord Read(StoreView view) => view.GetNodeValue(Key) is { } bytes ? Decode(bytes) : None;

    public void Write(StoreTransaction transaction)
    {
        transaction.UpgradeFormat(ClusterVersion);
        transaction.PutNodeValue(Key, Encode());
    }

    /// <summary>Returns a copy of the record, advanced to the next entry.</summary>
    public AppliedRecord Advance(EntryId entry)
    {
        Invariant.Holds(entry.Index == Last.Index.Next, $"entries must be applied in order, but {entry} follows {Last}");
        return this with { Last = entry };
    }

    private byte[] Encode()
    {
        var configuration = new WireConfiguration { ClusterVersion = ClusterVersion };
        configuration.Voters.AddRange(Configuration.Voters.Select(voter => voter.Value));
        configuration.Learners.AddRange(Configuration.Learners.Select(learner => learner.Value));
        var bytes = new byte[HeaderBytes + configuration.CalculateSize()];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, Last.Index.Value);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(sizeof(ulong)), Last.Term.Value);
        configuration.WriteTo(bytes.AsSpan(HeaderBytes));
        return bytes;
    }

    public static AppliedRecord Decode(byte[] bytes)
    {
        Invariant.Holds(bytes.Length >= HeaderBytes, $"the applied record must have at least {HeaderBytes} bytes, got {bytes.Length}");
        var configuration = WireConfiguration.Parser.ParseFrom(bytes.AsSpan(HeaderBytes));
        return new AppliedRecord(
            new EntryId(
                new Term(BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(sizeof(ulong)))),
                new LogIndex(BinaryPrimitives.ReadUInt64BigEndian(bytes))),
            new Configuration(
                [.. configuration.Voters.Select(voter => new MemberId(voter))],
                [.. configuration.Learners.Select(learner => new MemberId(learner))]))
        {
            ClusterVersion = Math.Max(configuration.ClusterVersion, FormerVersions.Unrecorded),
        };
    }
}
