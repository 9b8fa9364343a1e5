// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Linearizability;
using Raft.Protocol.Etcd;
using Raft.Simulation.Checks;
using Raft.World.Checks;

namespace Raft.Simulation.Clients;

/// <summary>
/// Records the requests and responses of all clients for the linearizability checkers. The checkers see only a subset of the keys, so
/// revisions are renumbered to count only changes to those keys.
/// </summary>
internal sealed class ClientHistory(ReferenceStore reference)
{
    private readonly History _history = new();

    /// <summary>Records a request. Returns null for kinds of requests that the checkers do not support.</summary>
    public long? Invoke(int client, ClientRequest request, long now) =>
        request.Kind == RequestKind.Compact ? null : _history.Invoke(client, Convert(request), now);

    /// <summary>Removes a request that has not taken effect and never will.</summary>
    public void Discard(long? operation)
    {
        if (operation is { } number)
            _history.Discard(number);
    }

    public void Return(long? operation, IMessage response, long now)
    {
        if (operation is { } number)
            _history.Return(number, Convert(response), now);
    }

    /// <summary>Checks that the history is linearizable and consistent with its revisions.</summary>
    /// <exception cref="SafetyViolationException">The history is not linearizable.</exception>
    public void Check()
    {
        var operations = _history.Operations;
        foreach (var verdict in new[] { RevisionChecker.Check(operations), LinearizabilityChecker.Check(operations) })
            SafetyChecker.Verify(verdict is Verdict.Holds, SafetyRule.Linearizability, $"{verdict}");
    }

    private Request Convert(ClientRequest request) => request.Kind switch
    {
        RequestKind.Put => Request.Put(request.Key, request.Value),
        RequestKind.Delete => Request.Delete(request.Key),
        RequestKind.CompareAndSwap => Request.CompareAndSwap(request.Key, reference.WithoutOtherKeys(request.Revision), request.Value),
        _ => Request.Get(request.Key) with { IsSerializable = request.Kind == RequestKind.SerializableRead },
    };

    private Response Convert(IMessage response) => response switch
    {
        PutResponse put => Response.Put(GetRevision(put.Header), Observe(put.PrevKv)),
        DeleteRangeResponse delete =>
            Response.Deleted(delete.Deleted > 0, GetRevision(delete.Header), Observe(delete.PrevKvs.FirstOrDefault())),
        TxnResponse { Succeeded: true } txn => Response.Swapped(GetRevision(txn.Header)),
        TxnResponse txn => Response.NotSwapped(Observe(txn.Responses[0].ResponseRange.Kvs.FirstOrDefault()), GetRevision(txn.Header)),
        RangeResponse range => Response.Got(Observe(range.Kvs.FirstOrDefault()), GetRevision(range.Header)),
        _ => throw new InvalidOperationException($"{response.Descriptor.Name} is not a response to a client's request."),
    };

    private Observation Observe(Protocol.Etcd.KeyValue? pair) =>
        pair is null
            ? Observation.Absent
            : new Observation(pair.Value.ToStringUtf8(), pair.Version, reference.WithoutOtherKeys(pair.ModRevision));

    private long GetRevision(ResponseHeader header) => reference.WithoutOtherKeys(header.Revision);
}
