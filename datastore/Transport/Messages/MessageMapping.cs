// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Consensus;
using Raft.Node;
using Raft.Protocol.V1;

namespace Raft.Transport.Messages;

/// <summary>Converts between consensus messages and protobuf messages. Entry data is immutable, so it is shared without copying.</summary>
internal static class MessageMapping
{
    /// <summary>Approximate size of an entry excluding its data, in bytes.</summary>
    private const int EntryOverheadBytes = 32;

    public static RaftMessage ToWire(Message message)
    {
        var wire = new RaftMessage
        {
            Kind = (uint)message.Kind,
            From = message.From.Value,
            To = message.To.Value,
            Term = message.Term.Value,
            LogTerm = message.Log.Term.Value,
            Index = message.Log.Index.Value,
            Commit = message.Commit.Value,
            Reject = message.Reject,
            HintTerm = message.Hint.Term.Value,
            HintIndex = message.Hint.Index.Value,
            Context = message.Context,
            Health = message.Health is { } health ? ToWire(health) : null,
        };
        foreach (var entry in message.Entries)
        {
            wire.Entries.Add(entry.ToWire());
        }

        if (message.Snapshot is { } snapshot)
        {
            wire.Snapshot = new()
            {
                Term = snapshot.Last.Term.Value,
                Index = snapshot.Last.Index.Value,
                Configuration = new()
                {
                    Voters = { snapshot.Configuration.Voters.Select(static id => id.Value) },
                    Learners = { snapshot.Configuration.Learners.Select(static id => id.Value) },
                },
            };
        }

        return wire;
    }

    /// <exception cref="InvalidDataException">The message is invalid, or contains an unknown message kind or entry kind.</exception>
    public static Message FromWire(RaftMessage wire)
    {
        if (wire.Kind > byte.MaxValue || !Enum.IsDefined((MessageKind)wire.Kind))
        {
            throw new InvalidDataException($"unknown message kind {wire.Kind}");
        }

        return new()
        {
            Kind = (MessageKind)wire.Kind,
            From = new(wire.From),
            To = new(wire.To),
            Term = new(wire.Term),
            Log = CreateId(wire.LogTerm, wire.Index),
            Commit = new(wire.Commit),
            Reject = wire.Reject,
            Hint = CreateId(wire.HintTerm, wire.HintIndex),
            Context = wire.Context,
            Health = wire.Health is { } health ? FromWire(health) : null,
            Entries = ReadEntries(wire),
            Snapshot = wire.Snapshot is { } snapshot
                ? new(
                    CreateId(snapshot.Term, snapshot.Index),
                    new(ReadMembers(snapshot.Configuration?.Voters), ReadMembers(snapshot.Configuration?.Learners)))
                : null,
        };
    }

    /// <summary>Returns the approximate message size in bytes. The estimate is used for both memory usage and encoded size.</summary>
    public static long EstimateBytes(Message message)
    {
        long bytes = 64;
        foreach (var entry in message.Entries)
        {
            bytes += entry.Data.Length + EntryOverheadBytes;
        }

        return bytes;
    }

    private static RaftHealth ToWire(HealthReport health) => new()
    {
        Ailment = (uint)health.Ailment,
        IsWriting = health.IsWriting,
        Commit = health.Commit.Value,
        Applied = health.Applied.Value,
        CommitDelay = health.CommitDelay,
        IsSendingSnapshot = health.IsSendingSnapshot,
        Room = health.Room,
        SuspectsLinks = health.SuspectsLinks,
    };

    private static HealthReport FromWire(RaftHealth wire) => new(
        (Ailment)wire.Ailment, wire.IsWriting, new(wire.Commit), new(wire.Applied), wire.CommitDelay, wire.IsSendingSnapshot, wire.Room,
        wire.SuspectsLinks);

    private static LogEntry[] ReadEntries(RaftMessage wire)
    {
        if (wire.Entries.Count == 0)
        {
            return [];
        }

        var entries = new LogEntry[wire.Entries.Count];
        for (var i = 0; i < entries.Length; i++)
        {
            var entry = wire.Entries[i];
            if (entry.Kind > byte.MaxValue || !Enum.IsDefined((EntryKind)entry.Kind))
            {
                throw new InvalidDataException($"entry {entry.Index} has the unknown kind {entry.Kind}");
            }

            if (entry.Kind == (uint)EntryKind.ConfigurationChange)
            {
                // Validate the configuration change on receipt. Once appended to the log, an invalid change would stop the member when the
                // consensus core decodes it.
                ConfigurationChange.Decode(entry.Data.Memory);
            }

            entries[i] = new(CreateId(entry.Term, entry.Index), (EntryKind)entry.Kind, entry.Data.Memory);
        }

        return entries;
    }

    private static EntryId CreateId(ulong term, ulong index) => new(new(term), new(index));

    private static ImmutableSortedSet<MemberId> ReadMembers(IEnumerable<ulong>? ids) =>
        ids is null ? [] : [.. ids.Select(static id => new MemberId(id))];
}
