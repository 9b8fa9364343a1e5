// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Net;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests;

/// <summary>Tests the informer against a real API server, including interrupted watches.</summary>
public sealed class InformerTests(ApiServer server) : IAsyncLifetime
{
    private readonly ConcurrentQueue<string> _changes = new();
    private readonly WatchFaults _faults = new();
    private readonly CancellationTokenSource _stop = new();
    private string _namespace = null!;
    private IKubernetes _client = null!;
    private Task _running = Task.CompletedTask;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _namespace = await server.NewNamespaceAsync();
        _client = server.NewAdminClient(_faults);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        try
        {
            await _running;
        }
        catch (OperationCanceledException)
        {
        }

        _client.Dispose();
        _stop.Dispose();
        _faults.Dispose();
    }

    [Fact]
    public async Task Lists_all_pages()
    {
        await Parallel.ForAsync(0, 1203, TestContext.Current.CancellationToken, async (number, stop) =>
            await server.Admin.CoreV1.CreateNamespacedConfigMapAsync(Named($"page-{number}"), _namespace, cancellationToken: stop));
        var (objects, _) = await new ObjectSource<V1ConfigMap>(_client, new ObjectScope(_namespace)).ListAsync(Stop);
        var names = objects.Select(map => map.Metadata.Name).Distinct();
        Assert.Equal(1203, names.Count(name => name.StartsWith("page-", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Reports_created_updated_and_deleted_objects()
    {
        var informer = Start();
        await informer.Synchronized;
        await server.Admin.CoreV1.CreateNamespacedConfigMapAsync(Named("a"), _namespace, cancellationToken: Stop);
        await ReportedAsync("+a");
        await server.Admin.CoreV1.PatchNamespacedConfigMapAsync(
            new V1Patch("""{"data":{"x":"y"}}""", V1Patch.PatchType.MergePatch), "a", _namespace, cancellationToken: Stop);
        await ReportedAsync("~a");
        await server.Admin.CoreV1.DeleteNamespacedConfigMapAsync("a", _namespace, cancellationToken: Stop);
        await ReportedAsync("-a");
    }

    [Fact]
    public async Task Reports_deletions_that_an_interrupted_watch_has_missed()
    {
        await server.Admin.CoreV1.CreateNamespacedConfigMapAsync(Named("deleted"), _namespace, cancellationToken: Stop);
        await server.Admin.CoreV1.CreateNamespacedConfigMapAsync(Named("replaced"), _namespace, cancellationToken: Stop);
        var informer = Start();
        await ReportedAsync("+replaced");

        _faults.Interrupt(HttpStatusCode.ServiceUnavailable);
        await server.Admin.CoreV1.DeleteNamespacedConfigMapAsync("deleted", _namespace, cancellationToken: Stop);
        await server.Admin.CoreV1.DeleteNamespacedConfigMapAsync("replaced", _namespace, cancellationToken: Stop);
        await server.Admin.CoreV1.CreateNamespacedConfigMapAsync(Named("replaced"), _namespace, cancellationToken: Stop);
        Assert.DoesNotContain("-deleted", _changes);
        _faults.Interrupt(HttpStatusCode.Gone);
        await ReportedAsync("-deleted");
        await ReportedAsync("-replaced");
        Assert.Null(informer.Cache.Get(new ObjectKey(_namespace, "deleted"), "deleted"));

        await server.Admin.CoreV1.CreateNamespacedConfigMapAsync(Named("later"), _namespace, cancellationToken: Stop);
        await ReportedAsync("+later");
    }

    [Fact]
    public async Task Reports_a_watch_that_keeps_failing_until_it_works_again()
    {
        var informer = Start();
        await informer.Synchronized;

        _faults.Interrupt(HttpStatusCode.InternalServerError);
        await Until.TrueAsync("the problem is reported", () => informer.Problem is not null);

        _faults.Interrupt(HttpStatusCode.Gone);
        await Until.TrueAsync("the problem has ended", async () =>
        {
            await server.Admin.CoreV1.CreateNamespacedConfigMapAsync(Named($"{Guid.NewGuid()}"), _namespace, cancellationToken: Stop);
            return informer.Problem is null;
        });
    }

    private Informer<V1ConfigMap> Start()
    {
        // Each object is its own owner, so that the Changed event identifies the object.
        var informer = new Informer<V1ConfigMap>(
            new ObjectSource<V1ConfigMap>(_client, new ObjectScope(_namespace)),
            map => map.Metadata.Name,
            new ShortDelays(),
            new CacheMetrics(new()),
            NullLogger<Informer<V1ConfigMap>>.Instance);
        var uids = new Dictionary<string, string>();
        informer.Changed += owner =>
        {
            var known = uids.Remove(owner.Name, out var before);
            var after = informer.Cache.Get(owner, owner.Name)?.Metadata.Uid;
            if (after is not null)
                uids[owner.Name] = after;
            if (known && before != after)
                _changes.Enqueue($"-{owner.Name}");
            if (after is not null)
                _changes.Enqueue(before == after ? $"~{owner.Name}" : $"+{owner.Name}");
        };
        _running = informer.RunAsync(_stop.Token);
        return informer;
    }

    private Task ReportedAsync(string change) => Until.TrueAsync($"{change} is reported", () => _changes.Contains(change));

    private static V1ConfigMap Named(string name) => new() { Metadata = new V1ObjectMeta { Name = name } };

    /// <summary>Shortens the delays between retries.</summary>
    private sealed class ShortDelays : TimeProvider
    {
        private static readonly TimeSpan Maximum = TimeSpan.FromMilliseconds(50);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime > Maximum ? Maximum : dueTime, period);
    }

    /// <summary>
    /// Interrupts all watches and injects an error. 410 Gone fails only the next watch; any other status fails all watches and lists until
    /// the next interruption.
    /// </summary>
    private sealed class WatchFaults : DelegatingHandler
    {
        private CancellationTokenSource _watches = new();
        private HttpStatusCode? _error;

        public void Interrupt(HttpStatusCode error)
        {
            _error = error;
            Interlocked.Exchange(ref _watches, new CancellationTokenSource()).Cancel();
        }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var isWatch = request.RequestUri!.Query.Contains("watch=true", StringComparison.Ordinal);
            // Read the token before sending the request, so that a watch that is being established is interrupted as well.
            var interruption = Volatile.Read(ref _watches).Token;
            if (_error is { } error && (isWatch || error != HttpStatusCode.Gone))
            {
                // Return 410 only once, because the informer then relists and obtains a new resource version.
                if (error == HttpStatusCode.Gone)
                    _error = null;
                return new HttpResponseMessage(error) { Content = new StringContent("{}") };
            }

            var response = await base.SendAsync(request, cancellationToken);
            if (!isWatch)
                return response;
            var stream = await response.Content.ReadAsStreamAsync(cancellationToken);
            interruption.Register(stream.Dispose);
            return response;
        }

        protected override void Dispose(bool disposing)
        {
            _watches.Dispose();
            base.Dispose(disposing);
        }
    }
}
