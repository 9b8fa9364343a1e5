// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Operator.Host.Tests;

/// <summary>Runs two real API servers on one cluster, with certificates, users and roles as Kamaji creates them.</summary>
public sealed class SharedControlPlaneTests : IAsyncLifetime
{
    private const string Namespace = "default";

    private readonly LocalCluster _cluster = new(ServerProgram.Raft, 3);
    private readonly TestAuthority _authority = new("ca");
    private readonly List<GrpcChannel> _channels = [];

    private string Pki => _cluster.Folder;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync($"{Pki}/ca.crt", _authority.Certificate.ExportCertificatePem(), Stop);
        _authority.Issue(Pki, "server");
        _cluster.Members.ForEach(member => member.ClientScheme = "https");
        _cluster.Program = ServerProgram.Raft.With(
            $"--cert-file={Pki}/server.crt", $"--key-file={Pki}/server.key", $"--trusted-ca-file={Pki}/ca.crt", "--client-cert-auth");
        _cluster.StartAll();
        await _cluster.WaitUntilReadyAsync();
        foreach (var name in new[] { "root", "busy", "quiet" })
            _authority.Issue(Pki, name, TestAuthority.ClientUsage);

        var auth = new Auth.AuthClient(Connect("root"));
        foreach (var name in new[] { "root", "busy", "quiet" })
        {
            await auth.UserAddAsync(new() { Name = name, Options = new() { NoPassword = true } });
            await auth.RoleAddAsync(new() { Name = name });
            var keys = new Permission { Key = Bytes($"/{name}/"), RangeEnd = Bytes($"/{name}0") };
            keys.PermType = Permission.Types.Type.Readwrite;
            await auth.RoleGrantPermissionAsync(new() { Name = name, Perm = keys });
            await auth.UserGrantRoleAsync(new() { User = name, Role = name });
        }

        await auth.AuthEnableAsync(new());
    }

    public async ValueTask DisposeAsync()
    {
        _channels.ForEach(channel => channel.Dispose());
        await _cluster.DisposeAsync();
        _authority.Dispose();
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_full_and_busy_tenant_disturbs_no_other_and_can_recover()
    {
        await using var busy = CreateServer("busy");
        await using var quiet = CreateServer("quiet");
        await Task.WhenAll(busy.StartAsync(), quiet.StartAsync());
        await RunAsync("quota", "/busy/", "--bytes", "8Mi");
        using var done = new CancellationTokenSource();
        var quietWrites = 0;
        var working = RepeatAsync(TimeSpan.FromMilliseconds(100), async () =>
        {
            await quiet.Admin.CoreV1.CreateNamespacedConfigMapAsync(Map($"q{quietWrites}", 10), Namespace);
            Assert.Equal(quietWrites + 1, (await quiet.Admin.CoreV1.ListNamespacedConfigMapAsync(Namespace)).Items.Count);
            Interlocked.Increment(ref quietWrites);
        });

        var created = await FillAsync(busy.Admin);

        // The API server answers lists from its cache, so the tenant also lists in the store.
        var direct = new KV.KVClient(Connect("busy"));
        var listing = Task.WhenAll(
            RepeatAsync(TimeSpan.Zero, () => busy.Admin.CoreV1.ListNamespacedConfigMapAsync(Namespace)),
            RepeatAsync(TimeSpan.Zero, async () => await direct.RangeAsync(new() { Key = Bytes("/busy/"), RangeEnd = Bytes("/busy0") })));
        await AwaitQuietWritesAsync();
        var root = new KV.KVClient(Connect("root"));
        await root.CompactAsync(new() { Revision = (await root.RangeAsync(new() { Key = Bytes("-") })).Header.Revision, Physical = true });
        await AwaitQuietWritesAsync();
        await TransferLeadershipAsync();
        await AwaitQuietWritesAsync();
        Assert.StartsWith("/busy/ ", (await RunAsync("usage")).Split('\n')[1], StringComparison.Ordinal);

        // The ranking goes by the time of requests, which includes the quiet tenant's waits for the CPU and for the new leader.
        await Until.TrueAsync("the busy tenant leads the ranking", async () =>
            (await RunAsync("top", "--by", "client")).Split('\n')[1].StartsWith("busy ", StringComparison.Ordinal));

        // The finalizer makes each deletion two updates.
        foreach (var name in created)
        {
            await busy.Admin.CoreV1.DeleteNamespacedConfigMapAsync(name, Namespace, cancellationToken: Stop);
            var release = new V1Patch("""{"metadata": {"finalizers": null}}""", V1Patch.PatchType.MergePatch);
            await busy.Admin.CoreV1.PatchNamespacedConfigMapAsync(release, name, Namespace, cancellationToken: Stop);
        }

        await busy.Admin.CoreV1.CreateNamespacedConfigMapAsync(Map("again", 500_000), Namespace, cancellationToken: Stop);
        await done.CancelAsync();
        await Task.WhenAll(working, listing);
        await AssertSeesOnlyItselfAsync();

        async Task RepeatAsync(TimeSpan pause, Func<Task> request)
        {
            for (; !done.IsCancellationRequested; await Task.Delay(pause, Stop))
                await request();
        }

        Task AwaitQuietWritesAsync()
        {
            var target = Volatile.Read(ref quietWrites) + 5;
            return Until.TrueAsync("the quiet tenant has written", () => working.IsCompleted || Volatile.Read(ref quietWrites) >= target);
        }
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static V1ConfigMap Map(string name, int bytes) => new()
    {
        Metadata = new() { Name = name, Finalizers = ["example.com/hold"] },
        Data = new Dictionary<string, string> { ["data"] = new('x', bytes) },
    };

    /// <summary>Creates ever smaller objects, until not even an empty one fits. Returns their names.</summary>
    private static async Task<List<string>> FillAsync(IKubernetes client)
    {
        var names = new List<string>();
        foreach (var bytes in new[] { 500_000, 50_000, 5_000, 0 })
        {
            var error = await Assert.ThrowsAsync<HttpOperationException>(async () =>
            {
                for (; names.Count < 100; names.Add($"m{names.Count}"))
                    await client.CoreV1.CreateNamespacedConfigMapAsync(Map($"m{names.Count}", bytes), Namespace, cancellationToken: Stop);
            });
            Assert.Contains("database space exceeded", error.Response.Content, StringComparison.Ordinal);
        }

        return names;
    }

    private async Task AssertSeesOnlyItselfAsync()
    {
        await RunAsync("quota", "/", "--keys", "1M");
        var tenants = new Tenants.TenantsClient(Connect("quiet"));
        var own = await tenants.UsageAsync(new() { Prefix = Bytes("/quiet/") });
        Assert.All(own.Segments, segment => Assert.StartsWith("/quiet/", segment.Prefix.ToStringUtf8(), StringComparison.Ordinal));
        Assert.Null(own.Total.Quota);

        Task[] denied =
        [
            .. new[] { "", "/", "/quiet", "/busy/" }.Select(prefix => tenants.UsageAsync(new() { Prefix = Bytes(prefix) }).ResponseAsync),
            tenants.LoadAsync(new()).ResponseAsync, tenants.ListQuotasAsync(new()).ResponseAsync,
            tenants.SetQuotaAsync(new() { Quota = new() { Prefix = Bytes("/quiet/") } }).ResponseAsync,
        ];
        foreach (var request in denied)
            Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(() => request)).StatusCode);
    }

    private async Task TransferLeadershipAsync()
    {
        var members = _cluster.Members.Select((_, index) => new Maintenance.MaintenanceClient(Connect("root", index))).ToList();
        var statuses = await Task.WhenAll(members.Select(member => member.StatusAsync(new()).ResponseAsync));
        var leader = Array.FindIndex(statuses, status => status.Header.MemberId == status.Leader);
        await members[leader].MoveLeaderAsync(new() { TargetID = statuses[(leader + 1) % 3].Header.MemberId });
    }

    private ApiServer CreateServer(string tenant) => new()
    {
        StoreFlags =
        [
            $"--etcd-servers={_cluster.Endpoints}", $"--etcd-cafile={Pki}/ca.crt", $"--etcd-certfile={Pki}/{tenant}.crt",
            $"--etcd-keyfile={Pki}/{tenant}.key", $"--etcd-prefix=/{tenant}", "--etcd-compaction-interval=0",
        ],
    };

    private async Task<string> RunAsync(params string[] arguments)
    {
        await using var process = ChildProcess.Start(ServerProgram.Raft.Path,
        [
            "tenants", .. arguments, $"--endpoints={_cluster.Endpoints}", $"--cacert={Pki}/ca.crt", $"--cert={Pki}/root.crt",
            $"--key={Pki}/root.key",
        ]);
        Assert.True(await process.WaitForExitAsync() == 0, process.Output);
        return process.Output;
    }

    private GrpcChannel Connect(string user, int member = 0)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.ClientCertificates = [X509Certificate2.CreateFromPemFile($"{Pki}/{user}.crt", $"{Pki}/{user}.key")];
        handler.SslOptions.CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { _authority.Certificate },
        };
        _channels.Add(GrpcChannel.ForAddress(
            _cluster.Members[member].ClientUrl, new() { HttpHandler = handler, DisposeHttpClient = true, MaxReceiveMessageSize = null }));
        return _channels[^1];
    }
}
