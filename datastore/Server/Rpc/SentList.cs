// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Rpc;

/// <summary>A feature of a call whose response was sent in parts, for the metrics.</summary>
/// <param name="Bytes">The size of the response.</param>
/// <param name="ClientTime">How long the call has waited for its client. As in etcd, a unary call's duration excludes it.</param>
internal sealed record SentList(long Bytes, TimeSpan ClientTime);
