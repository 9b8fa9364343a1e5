// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Client;

namespace Raft.Operator.Effects;

/// <summary>Describes a failed request to a member, for the status and for events.</summary>
public static class CallFailure
{
    public static string Describe(Exception error) => error is RpcException call
        ? call.DescribeConnection() ?? $"{call.StatusCode}: {call.Status.Detail}".TrimEnd(':', ' ')
        : error.Message;
}
