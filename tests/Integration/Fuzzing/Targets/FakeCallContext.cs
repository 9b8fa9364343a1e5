// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>An in-memory gRPC call context.</summary>
internal sealed class FakeCallContext : ServerCallContext
{
    /// <summary>The user state key under which gRPC for .NET looks up the HTTP context of a custom call context.</summary>
    private const string HttpContextKey = "__HttpContext";

    /// <param name="method">The path of the method.</param>
    public FakeCallContext(string method = "") => (MethodCore, UserState[HttpContextKey]) = (method, new DefaultHttpContext());

    protected override string MethodCore { get; }

    protected override string HostCore => "";

    protected override string PeerCore => "";

    protected override DateTime DeadlineCore => DateTime.MaxValue;

    protected override Metadata RequestHeadersCore { get; } = [];

    protected override CancellationToken CancellationTokenCore => CancellationToken.None;

    protected override Metadata ResponseTrailersCore { get; } = [];

    protected override Status StatusCore { get; set; }

    protected override WriteOptions? WriteOptionsCore { get; set; }

    protected override AuthContext AuthContextCore { get; } = new("", []);

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException();

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;
}
