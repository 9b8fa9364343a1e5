// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Grpc.Core;
using Raft.Benchmarks.Calls.Rows;
using Raft.Benchmarks.ControlPlane;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;

namespace Raft.Benchmarks.Calls;

/// <summary>Times all rows of one input on a new cluster, with one client at the leader.</summary>
internal sealed class CallRound(ServerKind kind, CallInput input, DirectoryInfo data, CancellationToken stop)
{
    public const int Repetitions = 31, SlowRepetitions = 3;
    public const string OperationsFlag = "--max-txn-ops=10000";

    private const string PlainHttp = "HTTP";
    private const int Pods = 2_000;

    private static readonly string[] Pages = ["/metrics", "/health", "/livez", "/readyz", "/version"];

    /// <summary>The source of all values, which therefore compress as Kubernetes' objects do.</summary>
    private static readonly byte[] Text = Encoding.UTF8.GetBytes(
        string.Concat(Enumerable.Range(0, Pods).Select(static number => new PodManifest(number).Create($"{number}").Pod.ToJsonString())));

    /// <param name="isSelected">Whether a row with this title should run.</param>
    public async Task RunAsync(Func<string, bool> isSelected, Action<Timing> record)
    {
        await using var cluster = new MeasuredCluster(kind, data);
        await cluster.StartAsync(static _ => [OperationsFlag]);
        var leader = await cluster.GetLeaderAsync();
        using var toLeader = new StoreClient(leader, stop);
        using var toFollower = new StoreClient(cluster.Members.First(member => member != leader), stop);
        using var http = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0 }) { BaseAddress = new(leader.ClientUrl) };
        var fixture = new Fixture(input, Text, toLeader.Channel.CreateCallInvoker(), toFollower.Channel.CreateCallInvoker());
        await fixture.FillAsync();
        await cluster.WaitUntilIdleAsync(stop);

        foreach (var page in Pages.Where(page => input.Kind is Inputs.Small or Inputs.Many && isSelected(page)))
        {
            var milliseconds = await cluster.MeasureAsync(Repetitions, _ => http.GetByteArrayAsync(new Uri(page, UriKind.Relative), stop));
            record(new(new(PlainHttp, $"{page}, {input.Name}"), milliseconds));
        }

        List<IWireClient> clients = [new GrpcWireClient(fixture.Leader, stop)];
        if (Inputs.Basic.HasFlag(input.Kind))
            clients.Add(new JsonWireClient(http, stop));
        foreach (var row in CallRows.All.Where(row => row.Inputs.HasFlag(input.Kind) && isSelected(row.GetTitle(input))))
        {
            foreach (var client in clients.Where(client => client.Has(row.Method)))
            {
                await cluster.WaitUntilAllCaughtUpAsync();
                if (await TimeAsync(row, client, fixture) is { } milliseconds)
                    record(new(new(client.Name, row.GetTitle(input), row.EtcdWaitsWith.HasFlag(input.Kind)), milliseconds));
            }
        }
    }

    /// <summary>Returns null if etcd lacks the method.</summary>
    private async Task<double?> TimeAsync(CallRow row, IWireClient client, Fixture fixture)
    {
        var trial = new CallTrial(row.Method, client);
        var repetitions = row.SlowWith.HasFlag(input.Kind) ? SlowRepetitions : Repetitions;
        try
        {
            // The trial does not count its first call.
            for (var repetition = 0; repetition <= repetitions; repetition++)
                await row.RunAsync(trial, fixture);
            return trial.MedianMilliseconds;
        }
        catch (RpcException error) when (kind.IsEtcd && error.StatusCode == StatusCode.Unimplemented)
        {
            return null;
        }
        catch (RpcException error)
        {
            throw new InvalidOperationException($"{kind.Name} has failed '{row.GetTitle(input)}' through {client.Name}", error);
        }
    }
}
