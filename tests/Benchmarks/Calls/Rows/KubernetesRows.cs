// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.ControlPlane;
using Raft.Protocol.Etcd;
using static Raft.Benchmarks.Calls.Rows.Fixture;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>The rows that read as an API server of Kubernetes does, while pods change.</summary>
internal static class KubernetesRows
{
    private const int PageKeys = 500, PutsPerSecond = 250, SecondsBehind = 3;

    public static IEnumerable<CallRow> All =>
    [
        new(KV.Descriptor, "Range", "of all pages during writes", ListAsync) { Inputs = Inputs.Pods },
        new(Watch.Descriptor, "Watch", $"that resumes {SecondsBehind} s behind", ResumeAsync)
        {
            Inputs = Inputs.Pods,
            SlowWith = Inputs.Pods,
            EtcdWaitsWith = Inputs.Pods,
        },
    ];

    private static async Task ListAsync(CallTrial trial, Fixture fixture)
    {
        var revision = await ChangePodAsync(fixture);
        var pages = fixture.ListedKeys.Order(StringComparer.Ordinal).Chunk(PageKeys).Select(keys => new RangeRequest
        {
            Key = Bytes(keys[0]),
            RangeEnd = EndOf(Listed),
            Limit = PageKeys,
            Revision = revision,
        });

        using var end = new CancellationTokenSource();
        var writes = new FixedRate(PutsPerSecond, () => ChangePodAsync(fixture));
        var writing = writes.RunAsync(end.Token);
        await trial.TimeSeriesAsync<RangeResponse>(pages, fixture.Input.Keys, static page => page.Kvs.Count);
        await end.CancelAsync();
        await writing;
        if (writes.Take().Failures > 0)
            throw new InvalidOperationException("a put has failed during the list");
    }

    private static async Task ResumeAsync(CallTrial trial, Fixture fixture)
    {
        const int Missed = SecondsBehind * PutsPerSecond;
        var request = ReadRows.WatchOf(Listed);
        request.CreateRequest.PrevKv = true;
        request.CreateRequest.StartRevision = await ChangePodAsync(fixture);
        for (var missed = 2; missed < Missed; missed++)
            await ChangePodAsync(fixture);
        var last = Bytes(fixture.NewName());
        await fixture.Kv.PutAsync(new() { Key = Bytes(fixture.ListedKeys[0]), Value = last });

        await trial.TimeAsync<WatchResponse>(request, Missed, static response => response.Events.Count, until: last);
    }

    /// <summary>Returns the revision of the change.</summary>
    private static async Task<long> ChangePodAsync(Fixture fixture)
    {
        var key = fixture.ListedKeys[(int)(fixture.NewNumber() % fixture.ListedKeys.Count)];
        return (await fixture.Kv.PutAsync(fixture.NewPut(key))).Header.Revision;
    }
}
