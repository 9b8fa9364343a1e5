// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Soak;

/// <summary>A program that stops reading its watches, leaks streams and connections until it is refused, and then ends.</summary>
internal static class CarelessClient
{
    private const int StalledStreams = 50, Workers = 4;

    public static async Task VisitAsync(TestbedMember member, SoakCounts counts)
    {
        var held = new ConcurrentStack<IDisposable>();
        using var channel = member.Connect(TestbedAccess.Careless);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(25));
        await LeakAsync("stalled streams", StalledStreams, () => WatchAsync(Crowd.LargeKey));
        await LeakAsync("leaked streams", 2_000, () => WatchAsync(ByteString.CopyFromUtf8("/unused")));
        await Task.WhenAll(Enumerable.Range(0, Workers).Select(_ => LeakAsync("leaked connections", int.MaxValue, ConnectAsync)));
        await LeakAsync("leaked streams", int.MaxValue, () => WatchAsync(ByteString.CopyFromUtf8("/unused")));
        await Task.Delay(Timeout.Infinite, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var one in held)
            one.Dispose();

        async Task LeakAsync(string what, int countMax, Func<Task> open)
        {
            try
            {
                for (var count = 0; count < countMax && !limit.IsCancellationRequested; count++)
                {
                    await open();
                    counts.Add(what);
                }
            }
            catch (RpcException)
            {
                counts.Add("refused leaks");
            }
        }

        async Task WatchAsync(ByteString key)
        {
            var stream = new Watch.WatchClient(channel).Watch();
            held.Push(stream);
            await stream.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = key } });
            await stream.ResponseStream.MoveNext();
        }

        async Task ConnectAsync()
        {
            var leaked = member.Connect(TestbedAccess.Careless);
            held.Push(leaked);
            await new KV.KVClient(leaked).RangeAsync(
                new() { Key = Crowd.LargeKey, CountOnly = true, Serializable = true }, deadline: SoakCounts.Deadline);
        }
    }
}
