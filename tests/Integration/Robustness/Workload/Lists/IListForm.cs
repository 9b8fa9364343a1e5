// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;

namespace Raft.Robustness.Tests.Workload.Lists;

/// <summary>One of the ways in which clients list and watch.</summary>
internal interface IListForm : IDisposable
{
    string Name { get; }

    /// <summary>Returns the whole list as one response, or throws.</summary>
    /// <param name="pause">How long to wait while the list is in flight, so that writes and faults happen between its parts.</param>
    Task<RangeResponse> ListAsync(RangeRequest request, TimeSpan pause, CancellationToken stop);

    /// <summary>Opens a watch stream, and sends the requests.</summary>
    IAsyncEnumerable<WatchResponse> WatchAsync(WatchRequest[] requests, CancellationToken stop);

    void SwitchMember();
}
