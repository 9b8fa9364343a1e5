// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Protocol.V1;

namespace Raft.Simulation.Clients;

/// <summary>A client session. It numbers requests so that the store can detect retries.</summary>
internal sealed class ClientSession
{
    private ulong _id;
    private ulong _sequence;

    public bool IsOpen => _id != 0;

    public void Open(ulong id) => (_id, _sequence) = (id, 0);

    public void Close() => _id = 0;

    /// <summary>Returns the session stamp for a new request. The stamp acknowledges all earlier responses.</summary>
    public SessionStamp Next() => new() { Session = _id, Sequence = ++_sequence, Acknowledged = _sequence - 1 };

    /// <summary>Whether an earlier attempt may have been executed despite this error.</summary>
    public static bool IsOutcomeUnknown(StoreError error) =>
        error == StoreError.SessionNotFound || error == StoreError.SequenceAcknowledged;
}
