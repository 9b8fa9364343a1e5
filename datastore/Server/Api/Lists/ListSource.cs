// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Protocol.Etcd;

namespace Raft.Server.Api.Lists;

/// <summary>A list, and the functions of the member that its sender needs.</summary>
/// <param name="CompleteHeader">Adds the member's fields to a header with the revision.</param>
/// <param name="GetRequests">Returns the number of the member's writes and reads so far.</param>
/// <param name="Stopped">Is canceled when the member wants to close its store.</param>
internal sealed record ListSource(
    RangeList List, Func<ResponseHeader, ResponseHeader> CompleteHeader, Func<long> GetRequests, CancellationToken Stopped);
