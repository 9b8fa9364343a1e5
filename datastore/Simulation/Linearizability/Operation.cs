// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>
/// A client operation. If a client retries an operation with exactly-once semantics, all attempts count as a single operation, from the
/// first invocation to the last response.
/// </summary>
/// <param name="Client">The client number, used in reports.</param>
/// <param name="Invoked">
/// The time at which the request was sent, on a clock that all clients share. Two operations count as overlapping even if the second is
/// invoked at the instant the first returns.
/// </param>
public sealed record Operation(int Client, long Invoked, Request Request)
{
    /// <summary>
    /// The time of the response, or <see cref="long.MaxValue"/> if the outcome is unknown. Such an operation may take effect at
    /// any time after its invocation, or never.
    /// </summary>
    public long Returned { get; init; } = long.MaxValue;

    /// <summary>The response, or null if the outcome is unknown.</summary>
    public Response? Response { get; init; }

    public static Operation Completed(int client, long invoked, long returned, Request request, Response response)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(returned, invoked);
        return new Operation(client, invoked, request) { Returned = returned, Response = response };
    }

    public override string ToString() =>
        Response is null
            ? $"[{Invoked} .. ?] client {Client}: {Request} -> outcome unknown"
            : $"[{Invoked} .. {Returned}] client {Client}: {Request} -> {Response}";
}
