// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Workload.Lists;

/// <summary>One <see cref="CachingClient"/> for each form of a list, during one round.</summary>
internal sealed class CachingClients : IAsyncDisposable
{
    private readonly List<CachingClient> _clients;
    private readonly List<Task> _working;
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Starts the clients.</summary>
    /// <param name="emptyAt">A revision at which the range has no keys.</param>
    public CachingClients(
        TestbedSetup setup, IReadOnlyList<TestbedMember> members, RangeRequest range, long emptyAt, Action<string> reportViolation)
    {
        IListForm[] forms =
        [
            GrpcListForm.Whole(members), GrpcListForm.Paged(members), GrpcListForm.Streamed(members),
            new JsonListForm(members, setup.HasUsers),
        ];
        _clients = [.. forms.Select((form, number) => new CachingClient(form, range, emptyAt, new(setup.Seed + number), reportViolation))];
        _working = [.. _clients.Select(client => Task.Run(() => client.WorkAsync(_stopping.Token)))];
    }

    /// <summary>Waits until each cache has been compared with a list of the given revision, and then stops the clients.</summary>
    /// <returns>A description of a client that has not done so in time, or null.</returns>
    public async Task<string?> FindLaggingAsync(long revision, ActiveTimeout timeout)
    {
        while (_clients.Find(client => client.ComparedRevision < revision) is { } lagging)
        {
            if (timeout.HasExpired || _working.Exists(task => task.IsFaulted))
                return lagging.Describe();
            await Task.Delay(50);
        }

        await StopAsync();
        return null;
    }

    public override string ToString() => string.Join("; ", _clients);

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _clients.ForEach(client => client.Dispose());
        _stopping.Dispose();
    }

    private async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_working);
    }
}
