// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Grpc.Core.Interceptors;
using Raft.Agent.RollingBack;
using Raft.Agent.Tests.Harness;

namespace Raft.Agent.Tests.RollingBack;

public sealed class DeletionFollowerTests
{
    [Fact]
    public async Task Opens_another_watch_if_the_connection_breaks_during_a_write()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var scenario = await BackupScenario.StartAsync();
        var written = await scenario.WriteAsync("/app/a", "value");
        var deleted = await scenario.DeleteAsync("/app/a");
        using var tables = new ScratchTables(Path.Combine(scenario.Cluster.Folder, "scratch"));
        var cluster = new LiveCluster(scenario.Channel.Intercept(new FirstWatchBreaker()), await scenario.RequestAsync(written), stop);

        await new DeletionFollower(cluster, tables, stop) { Covered = written }.CatchUpAsync();

        Assert.Equal(new(deleted, IsDeletion: true), tables.FindChange("/app/a"u8));
    }

    private sealed class FirstWatchBreaker : Interceptor
    {
        private int _calls;

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            ClientInterceptorContext<TRequest, TResponse> context, AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation)
        {
            var call = continuation(context);
            return _calls++ > 0 ? call : new(
                new BrokenWriter<TRequest>(), call.ResponseStream, call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers,
                call.Dispose);
        }
    }

    private sealed class BrokenWriter<T> : IClientStreamWriter<T>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(T message) => throw new HttpIOException(HttpRequestError.ResponseEnded);

        public Task WriteAsync(T message, CancellationToken cancellationToken) => WriteAsync(message);

        public Task CompleteAsync() => Task.CompletedTask;
    }
}
