// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.V1.ResponseRecord;

namespace Raft.KeyValue.Sessions;

/// <summary>Encodes the response to a request, so that a retry within the session can return it again.</summary>
internal static class StoredResponse
{
    public static byte[] Encode(CommandResult result, Command command, int maxBytes)
    {
        var record = new ResponseRecord { Operation = (uint)command.OperationCase };
        switch (result.Response)
        {
            case null: record.Error = new ErrorRecord { Code = (uint)result.Error!.Kind, Message = result.Error.Message }; break;
            case PutResponse put: record.Put = put; break;
            case DeleteRangeResponse delete: record.DeleteRange = delete; break;
            case TxnResponse txn: record.Txn = txn; break;
            case CompactionResponse compact: record.Compact = compact; break;
            case AlarmResponse alarm: record.Alarm = alarm; break;
            case LeaseGrantResponse grant: record.LeaseGrant = grant; break;
            case LeaseRevokeResponse revoke: record.LeaseRevoke = revoke; break;
            case DowngradeResponse downgrade: record.Downgrade = downgrade; break;
            case var _ when OperationTraits.Of(command).AppliedBy == AppliedBy.Auth: record.AuthChanged = true; break;
            default: throw new NotSupportedException($"A {result.Response.Descriptor.Name} cannot be stored.");
        }

        if (record.CalculateSize() > maxBytes)
            record.TooLargeAtRevision = RevisionOf(record);
        return record.ToByteArray();
    }

    /// <summary>
    /// Returns the stored response, or an error if the retry is a different type of request or the response was too large to store.
    /// </summary>
    public static CommandResult Decode(ReadOnlySpan<byte> encoded, Command.OperationOneofCase operation)
    {
        var record = Parser.ParseFrom(encoded);
        if (record.Operation != (uint)operation)
            return new(null, StoreError.SequenceReused);
        return record.ResultCase switch
        {
            ResultOneofCase.Put => new(record.Put, null),
            ResultOneofCase.DeleteRange => new(record.DeleteRange, null),
            ResultOneofCase.Txn => new(record.Txn, null),
            ResultOneofCase.Compact => new(record.Compact, null),
            ResultOneofCase.Alarm => new(record.Alarm, null),
            ResultOneofCase.LeaseGrant => new(record.LeaseGrant, null),
            ResultOneofCase.LeaseRevoke => new(record.LeaseRevoke, null),
            ResultOneofCase.Downgrade => new(record.Downgrade, null),
            ResultOneofCase.AuthChanged => new(AuthTable.CreateResponse(operation), null),
            ResultOneofCase.Error => new(null, new StoreError((StoreErrorKind)record.Error.Code, record.Error.Message)),
            ResultOneofCase.TooLargeAtRevision => new(null, StoreError.ResponseTooLarge(record.TooLargeAtRevision)),
            _ => throw new InvalidDataException($"A stored response has the unknown type {record.ResultCase}."),
        };
    }

    private static long RevisionOf(ResponseRecord record) => record.ResultCase switch
    {
        ResultOneofCase.Put => record.Put.Header.Revision,
        ResultOneofCase.DeleteRange => record.DeleteRange.Header.Revision,
        ResultOneofCase.Txn => record.Txn.Header.Revision,
        _ => 0,
    };
}
