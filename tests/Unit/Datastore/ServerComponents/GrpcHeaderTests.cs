// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Raft.Limits.Tests;
using Raft.Server.Calls;
using Raft.Server.Calls.Wire;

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
    public void A_timeout_that_overflows_is_ignored() => Assert.Null(CallDeadline.Parse("2000000000H"));

    [Fact]
    public async Task A_wait_ends_at_the_deadline_even_if_the_call_is_not_aborted()
    {
        var context = new DefaultHttpContext { Request = { Headers = { GrpcTimeout = "1m" } } };
        var turns = TestLimits.CreateLimiter(capacity: 1);
        var previous = turns.TryAcquire(caller: null)!;

        var waiting = Call.Of(context).Deadline.WaitAsync(ended => turns.AcquireAsync(caller: null, amount: 1, ended)).AsTask();

        var error = await Assert.ThrowsAsync<RpcException>(
            () => waiting.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken));
        Assert.Equal(StatusCode.DeadlineExceeded, error.StatusCode);
        previous.Dispose();
        Assert.NotNull(turns.TryAcquire(caller: null));
    }

    [Fact]
    public async Task A_later_wait_does_not_get_the_timeout_again()
    {
        var context = new DefaultHttpContext { Request = { Headers = { GrpcTimeout = "20m" } } };
        Assert.NotNull(Call.Of(context).Deadline.Timeout);

        await Until.TrueAsync("the deadline passes", () => Call.Of(context).Deadline.HasLeft);

        Assert.InRange(Call.Of(context).Deadline.Remaining!.Value, TimeSpan.MinValue, TimeSpan.Zero);
    }
}
