// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Google.Protobuf;
using Raft.Node.Requests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

/// <summary>
/// Verifies that <see cref="CommandReader"/> returns the same result as the protobuf parser, because all members must apply the same
/// commands.
/// </summary>
public sealed class CommandReaderTests
{
    private static readonly Gen<ByteString> Bytes = Gen.Byte.Array[0, 40].Select(ByteString.CopyFrom);

    private static readonly Gen<PutRequest> Puts =
        from key in Bytes
        from value in Bytes
        from lease in Gen.OneOf(Gen.Const(0L), Gen.Long)
        from flags in Gen.Int[0, 7]
        select new PutRequest
        {
            Key = key,
            Value = value,
            Lease = lease,
            PrevKv = (flags & 1) != 0,
            IgnoreValue = (flags & 2) != 0,
            IgnoreLease = (flags & 4) != 0,
        };

    private static readonly Gen<SessionStamp?> Stamps =
        Gen.OneOf(
            Gen.Const((SessionStamp?)null),
            Gen.ULong.Select(number => (SessionStamp?)new SessionStamp { Session = number, Sequence = 7 }));

    private static readonly Gen<Command> Commands =
        from time in Gen.Long
        from put in Puts
        from session in Stamps
        from hasIdentity in Gen.Bool
        from isPut in Gen.Int[0, 3]
        select Command(time, session, hasIdentity ? new AuthIdentity { User = "alice", AuthRevision = 3 } : null, put, isPut > 0);

    [Fact]
    public void Random_commands_survive_a_round_trip() =>
        Commands.Seeded().Sample(command => Assert.Equal(command, CommandReader.Read(command.ToByteArray())));

    /// <summary>The input is truncated, has a modified byte, or contains extra fields such as a newer member might write.</summary>
    [Fact]
    public void Matches_the_protobuf_parser_on_corrupt_input() => Gen.Select(Commands, Gen.Int[0, 200], Gen.Byte, Bytes).Seeded().Sample(
        (command, position, changed, added) =>
        {
            var bytes = command.ToByteArray();
            AssertSame(bytes[..(position % (bytes.Length + 1))]);
            AssertSame([.. bytes, .. added]);
            if (bytes.Length > 0)
                bytes[position % bytes.Length] = changed;

            AssertSame(bytes);
        });

    /// <summary>Copying the key and value would dominate the allocations made when a put is applied.</summary>
    [Fact]
    public void Does_not_copy_the_key_and_the_value_of_a_put()
    {
        var command = new Command { Put = new() { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFromUtf8("value") } };
        var bytes = command.ToByteArray();
        var put = CommandReader.Read(bytes).Put;
        Assert.True(bytes.AsSpan().Overlaps(put.Key.Span));
        Assert.True(bytes.AsSpan().Overlaps(put.Value.Span));
    }

    private static Command Command(long time, SessionStamp? session, AuthIdentity? identity, PutRequest put, bool isPut)
    {
        var command = new Command { TimeUnixMs = time, Session = session, Identity = identity };
        if (isPut)
        {
            command.Put = put;
        }
        else
        {
            command.DeleteRange = new() { Key = put.Key };
        }

        return command;
    }

    private static void AssertSame(byte[] bytes)
    {
        Command expected;
        try
        {
            expected = Protocol.V1.Command.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            Assert.Throws<InvalidProtocolBufferException>(() => CommandReader.Read(bytes));
            return;
        }

        Assert.Equal(expected, CommandReader.Read(bytes));
    }
}
