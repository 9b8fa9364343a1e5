// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd.Locks;
using static Raft.Surroundings.Tests.Applications.UserConnection;

namespace Raft.Surroundings.Tests.Applications;

/// <summary>An <see cref="Application"/> with Grpc.Net.Client and its defaults, as in the manual's examples.</summary>
internal sealed class DotnetApplication(string name, string folder, long firstRevision, string url)
{
    public const string Command = "application";

    private static readonly TimeSpan LockLeaseTime = TimeSpan.FromHours(1);

    private long _nextRevision = firstRevision;
    private long? _lease;
    private long? _lockLease;
    private int _writes;

    /// <summary>Ends only with an unexpected exception.</summary>
    public async Task RunAsync() => await await Task.WhenAny(
        RepeatAsync("watch", WatchAsync), RepeatAsync("lease", RenewAsync), RepeatAsync("lock", LockAsync),
        RepeatAsync("write", WriteAsync));

    private static async Task<long> GrantAsync(UserConnection connection, TimeSpan time) =>
        (await connection.Leases.LeaseGrantAsync(new() { TTL = (long)time.TotalSeconds }, deadline: Deadline)).ID;

    private async Task RepeatAsync(string activity, Func<UserConnection, Task> work)
    {
        while (true)
        {
            try
            {
                using var connection = new UserConnection(url, folder);
                await connection.LogInAsync(Application.User);
                await work(connection);
            }
            catch (Exception error) when (IsFailure(error))
            {
                Console.WriteLine($"{activity} error {error.Message.ReplaceLineEndings(" ")}");
            }

            await Task.Delay(Application.Pause);
        }
    }

    private async Task WatchAsync(UserConnection connection)
    {
        await foreach (var tick in connection.WatchTicksAsync(_nextRevision))
        {
            Console.WriteLine($"watch ok {tick.ModRevision} {tick.Version}");
            _nextRevision = tick.ModRevision + 1;
        }
    }

    private async Task RenewAsync(UserConnection connection)
    {
        _lease ??= await GrantAsync(connection, Application.LeaseTime);
        using var call = connection.Leases.LeaseKeepAlive();
        while (true)
        {
            await call.RequestStream.WriteAsync(new() { ID = _lease.Value });
            if (!await call.ResponseStream.MoveNext().WaitAsync(Application.CallTimeout))
                throw new InvalidOperationException("the renewals have ended");
            if (call.ResponseStream.Current.TTL <= 0)
                break;
            Console.WriteLine($"lease ok {_lease}");
            await Task.Delay(Application.Pause);
        }

        _lease = null;
        throw new InvalidOperationException("the lease has expired");
    }

    private async Task LockAsync(UserConnection connection)
    {
        _lockLease ??= await GrantAsync(connection, LockLeaseTime);
        var request = new LockRequest { Name = Bytes($"locks/{name}"), Lease = _lockLease.Value };
        await new Protocol.Etcd.Locks.Lock.LockClient(connection.Invoker).LockAsync(request);
        Console.WriteLine("lock ok");
        await Task.Delay(Timeout.Infinite);
    }

    private async Task WriteAsync(UserConnection connection)
    {
        while (true)
        {
            _writes++;
            await connection.Keys.PutAsync(new() { Key = Bytes($"writes/{name}/{_writes}") }, deadline: Deadline);
            Console.WriteLine($"write ok {_writes}");
            await Task.Delay(Application.Pause);
        }
    }
}
