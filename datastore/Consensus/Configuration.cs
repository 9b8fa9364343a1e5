// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Raft.Consensus;

/// <summary>The members of a cluster. Voters count towards the quorum; learners only receive the log (Raft thesis, §4.2.1).</summary>
/// <param name="Voters">Members with a vote.</param>
/// <param name="Learners">Members without a vote. A member is never in both sets.</param>
public sealed record Configuration(ImmutableSortedSet<MemberId> Voters, ImmutableSortedSet<MemberId> Learners)
{
    /// <summary>The empty configuration, which a new member uses until it receives log entries or a snapshot.</summary>
    public static Configuration Empty { get; } = new([], []);

    public int Quorum => Consensus.Quorum.Size(Voters.Count);

    public IEnumerable<MemberId> Members => Voters.Concat(Learners);

    /// <summary>Whether this configuration contains a member, as a voter or as a learner.</summary>
    public bool Contains(MemberId member) => Voters.Contains(member) || Learners.Contains(member);

    /// <summary>Returns the configuration that results from a change, or an equal configuration if the change has no effect.</summary>
    public Configuration Apply(ConfigurationChange change) => change.Kind switch
    {
        ConfigurationChangeKind.AddVoter or ConfigurationChangeKind.PromoteLearner =>
            new(Voters.Add(change.Member), Learners.Remove(change.Member)),
        ConfigurationChangeKind.AddLearner when !Voters.Contains(change.Member) =>
            this with { Learners = Learners.Add(change.Member) },
        ConfigurationChangeKind.RemoveMember =>
            new(Voters.Remove(change.Member), Learners.Remove(change.Member)),
        _ => this,
    };

    public bool Equals(Configuration? other) =>
        other is not null && Voters.SetEquals(other.Voters) && Learners.SetEquals(other.Learners);

    public override int GetHashCode() => HashCode.Combine(Voters.Count, Learners.Count);

    public override string ToString() => $"voters [{string.Join(' ', Voters)}] learners [{string.Join(' ', Learners)}]";
}

/// <summary>The type of a configuration change. The numeric values are part of the log format.</summary>
public enum ConfigurationChangeKind : byte
{
    AddLearner = 1,

    /// <summary>Promotes a learner to a voter.</summary>
    PromoteLearner = 2,

    /// <summary>Adds a voter, like etcd's <c>MemberAdd</c> without <c>isLearner</c>.</summary>
    AddVoter = 3,

    /// <summary>Removes a voter or learner.</summary>
    RemoveMember = 4,
}

/// <summary>A change that adds, promotes or removes one member (Raft thesis, §4.1).</summary>
/// <param name="Context">Data for the state machine, such as the member's name and URLs. The consensus core ignores it.</param>
public sealed record ConfigurationChange(ConfigurationChangeKind Kind, MemberId Member, ReadOnlyMemory<byte> Context)
{
    private const int HeaderBytes = 1 + sizeof(ulong);

    internal bool IsRemoval => Kind == ConfigurationChangeKind.RemoveMember;

    /// <summary>Encodes the change as log entry data: the kind, the member ID (little-endian) and the context.</summary>
    public byte[] Encode()
    {
        var bytes = new byte[HeaderBytes + Context.Length];
        bytes[0] = (byte)Kind;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1), Member.Value);
        Context.Span.CopyTo(bytes.AsSpan(HeaderBytes));
        return bytes;
    }

    /// <summary>Decodes the result of <see cref="Encode"/>.</summary>
    /// <exception cref="InvalidDataException">The data is not a configuration change.</exception>
    public static ConfigurationChange Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < HeaderBytes || !Enum.IsDefined((ConfigurationChangeKind)bytes.Span[0]))
            throw new InvalidDataException($"invalid configuration change of {bytes.Length} bytes");

        return new(
            (ConfigurationChangeKind)bytes.Span[0],
            new MemberId(BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span[1..])),
            bytes[HeaderBytes..]);
    }
}
