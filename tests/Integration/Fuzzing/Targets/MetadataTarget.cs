// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Wire;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>
/// Fuzzes session metadata, given as HTTP header lines. The first byte selects the method. Repeating a header name gives it multiple
/// values.
/// </summary>
internal sealed class MetadataTarget : IFuzzTarget
{
    private const int LinesMax = 100;

    private static readonly MethodPolicy[] Methods =
    [
        MethodTable.Get("etcdserverpb.KV", "Put"), MethodTable.Get("etcdserverpb.KV", "Range"),
        MethodTable.Get("etcdserverpb.Cluster", "MemberAdd"), MethodTable.Get("grpc.reflection.v1.ServerReflection", "ServerReflectionInfo"),
    ];

    public string Name => "metadata";

    public long AllocationBytesMax => 16 << 20;

    public IEnumerable<(string Name, byte[] Input)> CreateSeeds()
    {
        yield return ("none", [0]);
        yield return ("stamp", [0, .. "raft-session: 28672000000000000\nraft-sequence: 2\nraft-acknowledged: 1\n"u8]);
        yield return ("largest", [0, .. "raft-session: 18446744073709551615\nraft-sequence: 18446744073709551615\n"u8]);
        yield return ("duplicate", [0, .. "raft-session: 1\nraft-session: 2\nraft-sequence: 1\n"u8]);
        yield return ("read", [1, .. "raft-session: 1\nraft-sequence: 1\n"u8]);
        yield return ("members", [2, .. "raft-session: 1\nraft-sequence: 1\n"u8]);
        yield return ("reflection", [3, .. "raft-session: 1\nraft-sequence: 1\n"u8]);
    }

    public string Run(byte[] input)
    {
        var (call, method) = (new DefaultHttpContext(), Methods[input.Length > 0 ? input[0] % Methods.Length : 0]);
        var headers = call.Request.Headers;
        foreach (var line in Encoding.Latin1.GetString(input.AsSpan(Math.Min(1, input.Length))).Split('\n', LinesMax))
        {
            if (line.Split(": ", 2) is [{ Length: > 0 } name, var value])
                headers.Append(name, value);
        }

        try
        {
            if (SessionMetadata.Read(call, method) is not { } stamp)
                return "accepted (no session)";
            return stamp.Session > 0 && stamp.Sequence > stamp.Acknowledged && TrimZeros(headers["raft-session"]) == $"{stamp.Session}"
                ? "accepted"
                : throw new FuzzFindingException($"the stamp differs from the metadata: {stamp}");
        }
        catch (RpcException rejection) when (rejection.StatusCode == StatusCode.InvalidArgument
            && rejection.Status.Detail.StartsWith("raftserver: ", StringComparison.Ordinal))
        {
            return "rejected";
        }
    }

    /// <summary>Removes leading zeros, which do not change the number.</summary>
    private static string TrimZeros(string? sent) => sent?.TrimStart('0') ?? "";
}
