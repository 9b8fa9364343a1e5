// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue;

/// <summary>Counts of executed operations, including operations inside transactions. The counting rules match etcd's metrics.</summary>
public record struct OperationCounts
{
    public long Ranges { get; private set; }

    public long Puts { get; private set; }

    public long Deletes { get; private set; }

    /// <summary>The number of transactions with more than one operation.</summary>
    public long Transactions { get; private set; }

    /// <summary>Counts the operations in a response. Ignores a null response, which indicates a rejected request.</summary>
    public void Add(IMessage? response)
    {
        switch (response)
        {
            case RangeResponse:
                Ranges++;
                break;
            case PutResponse:
                Puts++;
                break;
            case DeleteRangeResponse:
                Deletes++;
                break;
            case TxnResponse txn when AddOperations(txn) > 1:
                Transactions++;
                break;
        }
    }

    private int AddOperations(TxnResponse txn)
    {
        var operations = 0;
        foreach (var response in txn.Responses)
        {
            if (response.ResponseTxn is { } nested)
            {
                operations += AddOperations(nested);
                continue;
            }

            Add((IMessage?)response.ResponseRange ?? (IMessage?)response.ResponsePut ?? response.ResponseDeleteRange);
            operations++;
        }

        return operations;
    }
}
