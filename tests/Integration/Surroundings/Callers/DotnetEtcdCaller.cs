// SPDX-License-Identifier: Apache-2.0

using dotnet_etcd;
using Etcdserverpb;
using Grpc.Core;
using Raft.Surroundings.Tests.Applications;
using static Raft.Surroundings.Tests.Applications.UserConnection;

namespace Raft.Surroundings.Tests.Callers;

/// <summary>A <see cref="CallingApplication"/> with dotnet-etcd.</summary>
internal sealed class DotnetEtcdCaller(string name, EtcdClient client)
{
    public const string Command = "caller";

    private const int RenewedLeaseSeconds = 3600;

    private int _writes;

    public static EtcdClient Connect(string folder, string[] urls)
    {
        var endpoints = string.Join(',', urls);
        var first = new Uri(urls[0]);
        if (first.Scheme == Uri.UriSchemeHttp)
            return new(endpoints, configureChannelOptions: static options => options.Credentials = ChannelCredentials.Insecure);
        return new(endpoints, configureSslOptions: options => UseCertificates(options, folder), serverName: first.Host);
    }

    public async Task RunAsync(long firstRevision)
    {
        var renewed = await client.LeaseGrantAsync(new() { TTL = RenewedLeaseSeconds });
        var kept = await client.LeaseGrantAsync(new() { TTL = (long)CallingApplication.KeptLeaseTime.TotalSeconds });

        // The library resumes a watch by itself.
        await client.WatchAsync(new WatchRequest { CreateRequest = new() { Key = Bytes("tick"), StartRevision = firstRevision } }, Report);
        await Task.WhenAll(
            RepeatAsync("write", WriteAsync),
            RepeatAsync("read", ReadAsync),
            RepeatAsync("renew", () => RenewAsync(renewed.ID)),
            RepeatAsync("lease", () => KeepAsync(kept.ID)));
    }

    private static void Report(WatchResponse response)
    {
        foreach (var change in response.Events)
            Console.WriteLine($"watch ok {change.Kv.ModRevision} {change.Kv.Version}");
    }

    private static async Task RepeatAsync(string activity, Func<Task> work)
    {
        while (true)
        {
            try
            {
                await work();
            }
            catch (Exception error) when (IsFailure(error) || error is OperationCanceledException)
            {
                Console.WriteLine($"{activity} error {error.Message.ReplaceLineEndings(" ")}");
            }

            await Task.Delay(CallingApplication.CallPause);
        }
    }

    private async Task WriteAsync()
    {
        _writes++;
        await client.PutAsync($"writes/{name}/{_writes}", "", deadline: Deadline);
        Console.WriteLine($"write ok {_writes}");
    }

    private async Task ReadAsync()
    {
        await client.GetAsync("tick", deadline: Deadline);
        Console.WriteLine("read ok");
    }

    private async Task RenewAsync(long lease)
    {
        var seconds = 0L;
        using var timeout = new CancellationTokenSource(Application.CallTimeout);
        await client.LeaseKeepAlive(new LeaseKeepAliveRequest { ID = lease }, response => seconds = response.TTL, timeout.Token);
        Console.WriteLine(seconds > 0 ? "renew ok" : "renew error the lease was not renewed");
    }

    /// <summary>Unlike the library's loop, this one reports its renewals, and notices the end of its stream between them.</summary>
    private async Task KeepAsync(long lease)
    {
        using var call = client.GetConnection().LeaseClient.LeaseKeepAlive();
        var next = call.ResponseStream.MoveNext();
        while (true)
        {
            if (!next.IsCompleted)
                await call.RequestStream.WriteAsync(new() { ID = lease });
            if (!await next || call.ResponseStream.Current.TTL <= 0)
                throw new InvalidOperationException("the renewals have ended");
            Console.WriteLine($"lease ok {lease}");
            next = call.ResponseStream.MoveNext();
            await Task.WhenAny(next, Task.Delay(CallingApplication.KeptLeaseTime / 3));
        }
    }
}
