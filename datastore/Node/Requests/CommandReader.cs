// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>
/// Decodes commands. For puts, by far the most frequent command, the key and the value are slices of the encoded data; the generated
/// protobuf parser would copy them. Any other input falls back to the generated parser, so the result is the same either way.
/// </summary>
internal static class CommandReader
{
    private const int TimeTag = (Command.TimeUnixMsFieldNumber << 3) | (int)WireFormat.WireType.Varint;
    private const int SessionTag = (Command.SessionFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;
    private const int IdentityTag = (Command.IdentityFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;
    private const int OriginTag = (Command.OriginFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;
    private const int PutTag = (Command.PutFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;

    private const int KeyTag = (PutRequest.KeyFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;
    private const int ValueTag = (PutRequest.ValueFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;
    private const int LeaseTag = (PutRequest.LeaseFieldNumber << 3) | (int)WireFormat.WireType.Varint;
    private const int PrevKvTag = (PutRequest.PrevKvFieldNumber << 3) | (int)WireFormat.WireType.Varint;
    private const int IgnoreValueTag = (PutRequest.IgnoreValueFieldNumber << 3) | (int)WireFormat.WireType.Varint;
    private const int IgnoreLeaseTag = (PutRequest.IgnoreLeaseFieldNumber << 3) | (int)WireFormat.WireType.Varint;

    /// <summary>Decodes a command. The result may reference the data, which must not change afterwards.</summary>
    /// <exception cref="InvalidProtocolBufferException">The data is not a command.</exception>
    public static Command Read(ReadOnlyMemory<byte> data) => ReadWithPut(data) ?? Command.Parser.ParseFrom(data.Span);

    /// <summary>
    /// Decodes a put without copying. Returns null if the command is not a put or has fields that this reader does not support.
    /// </summary>
    private static Command? ReadWithPut(ReadOnlyMemory<byte> data)
    {
        var command = new Command();
        var fields = new FieldReader(data);
        while (fields.MoveNext())
        {
            switch (fields.Tag)
            {
                case TimeTag:
                    command.TimeUnixMs = (long)fields.Number;
                    break;
                case SessionTag when command.Session is null:
                    command.Session = SessionStamp.Parser.ParseFrom(fields.Bytes.Span);
                    break;
                case IdentityTag when command.Identity is null:
                    command.Identity = AuthIdentity.Parser.ParseFrom(fields.Bytes.Span);
                    break;
                case OriginTag when command.Origin is null:
                    command.Origin = CommandOrigin.Parser.ParseFrom(fields.Bytes.Span);
                    break;
                case PutTag when command.Put is null && ReadPut(fields.Bytes) is { } put:
                    command.Put = put;
                    break;
                default:
                    return null;
            }
        }

        return fields.IsValid && command.Put is not null ? command : null;
    }

    private static PutRequest? ReadPut(ReadOnlyMemory<byte> data)
    {
        var put = new PutRequest();
        var fields = new FieldReader(data);
        while (fields.MoveNext())
        {
            switch (fields.Tag)
            {
                case KeyTag:
                    put.Key = UnsafeByteOperations.UnsafeWrap(fields.Bytes);
                    break;
                case ValueTag:
                    put.Value = UnsafeByteOperations.UnsafeWrap(fields.Bytes);
                    break;
                case LeaseTag:
                    put.Lease = (long)fields.Number;
                    break;
                case PrevKvTag:
                    put.PrevKv = fields.Number != 0;
                    break;
                case IgnoreValueTag:
                    put.IgnoreValue = fields.Number != 0;
                    break;
                case IgnoreLeaseTag:
                    put.IgnoreLease = fields.Number != 0;
                    break;
                default:
                    return null;
            }
        }

        return fields.IsValid ? put : null;
    }

    /// <summary>Reads the fields of a protobuf message. Supports the varint and length-delimited wire types.</summary>
    private struct FieldReader(ReadOnlyMemory<byte> data)
    {
        private const int VarintBytesMax = 10;

        private ReadOnlyMemory<byte> _rest = data;

        /// <summary>The field number and wire type of the current field.</summary>
        public uint Tag { get; private set; }

        /// <summary>The value of a varint field, or the length in bytes of a length-delimited field.</summary>
        public ulong Number { get; private set; }

        /// <summary>Value of a length-delimited field.</summary>
        public ReadOnlyMemory<byte> Bytes { get; private set; }

        /// <summary>False if the data is malformed or contains a field with an unsupported wire type.</summary>
        public bool IsValid { get; private set; } = true;

        /// <summary>Reads the next field. Returns false at the end of the data or if the data is invalid.</summary>
        public bool MoveNext()
        {
            if (_rest.IsEmpty)
                return false;
            IsValid = TryReadVarint(out var tag) && tag <= uint.MaxValue && TryReadVarint(out var number)
                && TryReadValue((uint)tag, number);
            return IsValid;
        }

        private bool TryReadValue(uint tag, ulong number)
        {
            (Tag, Number) = (tag, number);
            switch (WireFormat.GetTagWireType(tag))
            {
                case WireFormat.WireType.Varint:
                    return true;
                case WireFormat.WireType.LengthDelimited when number <= (ulong)_rest.Length:
                    (Bytes, _rest) = (_rest[..(int)number], _rest[(int)number..]);
                    return true;
                default:
                    return false;
            }
        }

        private bool TryReadVarint(out ulong value)
        {
            value = 0;
            var span = _rest.Span;
            for (var i = 0; i < span.Length && i < VarintBytesMax; i++)
            {
                value |= (ulong)(span[i] & 0x7F) << (7 * i);
                if (span[i] < 0x80)
                {
                    _rest = _rest[(i + 1)..];
                    return true;
                }
            }

            return false;
        }
    }
}
