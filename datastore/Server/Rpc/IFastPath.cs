// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;

namespace Raft.Server.Rpc;

/// <summary>The <see cref="UnaryFastPath{TRequest, TResponse}"/> of any method.</summary>
internal interface IFastPath : IMiddleware
{
    /// <summary>Consumes and serves a request whose body the caller has read. If it returns null, the caller must end the read.</summary>
    Task? TryServeAsync(HttpContext context, in ReadResult read);
}
