// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Google.Protobuf;
using Raft.Consensus;
using Raft.Protocol.V1;
using Raft.Transport.Messages;

namespace Raft.Transport.Tests;

public sealed class MessageMappingTests
{
    [Fact]
    public void Random_messages_survive_a_round_trip() =>
        Gen.Int.Seeded().Sample(seed =>
        {
            var message = RandomMessage(new Random(seed));
            var wire = RaftMessage.Parser.ParseFrom(MessageMapping.ToWire(message).ToByteArray());
            var back = MessageMapping.FromWire(wire);
            Assert.Equal(message.Entries.Select(Text), back.Entries.Select(Text));
            Assert.Equal(message with { Entries = [] }, back with { Entries = [] });
        });

    [Fact]
    public void Rejects_unknown_message_and_entry_kinds()
    {
        Assert.Throws<InvalidDataException>(() => MessageMapping.FromWire(new() { Kind = 99 }));
        Assert.Throws<InvalidDataException>(() => MessageMapping.FromWire(new() { Kind = 257 }));
        Assert.Throws<InvalidDataException>(() => MessageMapping.FromWire(new() { Kind = 5, Entries = { new RaftEntry { Kind = 9 } } }));
    }

    [Fact]
    public void Rejects_an_invalid_configuration_change()
    {
        var entry = new RaftEntry { Kind = (uint)EntryKind.ConfigurationChange, Data = ByteString.CopyFromUtf8("?") };
        Assert.Throws<InvalidDataException>(
            () => MessageMapping.FromWire(new() { Kind = (uint)MessageKind.AppendRequest, Entries = { entry } }));
    }

    private static string Text(LogEntry entry) => $"{entry.Id} {entry.Kind} {Convert.ToHexString(entry.Data.Span)}";

    private static LogEntry RandomEntry(Random random, EntryId id) => random.Next(2) == 0
        ? new(id, EntryKind.Command, new byte[random.Next(9)])
        : new(
            id,
            EntryKind.ConfigurationChange,
            new ConfigurationChange(
                ConfigurationChangeKind.RemoveMember, new((ulong)random.NextInt64()), new byte[random.Next(9)]).Encode());

    private static Message RandomMessage(Random random)
    {
        EntryId Id() => new(new((ulong)random.NextInt64()), new((ulong)random.NextInt64()));
        var kinds = Enum.GetValues<MessageKind>();
        return new()
        {
            Kind = kinds[random.Next(kinds.Length)],
            From = new((ulong)random.NextInt64()),
            To = new(ulong.MaxValue),
            Term = new((ulong)random.NextInt64()),
            Log = Id(),
            Commit = new((ulong)random.NextInt64()),
            Reject = random.Next(2) == 0,
            Hint = Id(),
            Context = (ulong)random.NextInt64(),
            Entries = [.. Enumerable.Range(0, random.Next(4)).Select(_ => RandomEntry(random, Id()))],
            Snapshot = random.Next(2) == 0 ? null : new(Id(), new([new(1), new(ulong.MaxValue)], random.Next(2) == 0 ? [] : [new(3)])),
        };
    }
}
