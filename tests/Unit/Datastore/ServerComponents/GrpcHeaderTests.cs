// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Raft.Server.Rpc;

namespace Raft.ServerComponents.Tests;

public sealed class GrpcHeaderTests
{
    [Fact]
    public void Status_messages_are_percent_encoded()
    {
        var context = new DefaultHttpContext();

        EarlyRejection.Respond(context, new Status(StatusCode.Internal, "key: 5 % \u00e9\n"));

        Assert.Equal("key: 5 %25 %C3%A9%0A", context.Response.Headers.GrpcMessage);
    }

    [Fact]
    public void A_timeout_that_overflows_is_ignored() => Assert.Null(GrpcTimeout.Parse("2000000000H"));
}
