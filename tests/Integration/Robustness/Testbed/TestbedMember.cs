// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Grpc.Net.Client;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>
/// A member's network namespace, disk, clock and server process. <see cref="TestbedCluster"/> tracks whether the member belongs to the
/// cluster.
/// </summary>
internal sealed class TestbedMember : IAsyncDisposable
{
    private readonly BridgeNetwork _network;
    private readonly TestbedSetup _setup;
    private readonly string _logFile;
    private readonly Lock _logging = new();
    private readonly string _shimLibrary;
    private readonly GrpcChannel _channel;
    private ChildProcess? _process;
    private string[] _arguments = [];

    public TestbedMember(int index, BridgeNetwork network, TestbedSetup setup, TestbedAccess? access, string shimLibrary, string logFolder)
    {
        (Index, _setup, Access) = (index, setup, access);
        _network = network;
        _shimLibrary = shimLibrary;
        _logFile = Path.Combine(logFolder, $"{Name}.log");
        Disk = new MemberVolume($"{setup.DataFolder ?? network.Folder}/{Name}");
        Shim = new FaultShim($"{network.Folder}/{Name}.faults") { SkippedSyncs = setup.SkippedSyncs };
        _channel = Connect(TestbedAccess.Administrator);
        Cluster = new Cluster.ClusterClient(_channel);
        Maintenance = new Maintenance.MaintenanceClient(_channel);
        KeyValue = new KV.KVClient(_channel);
        Leases = new Lease.LeaseClient(_channel);
    }

    /// <summary>Raised just before a process starts.</summary>
    public event Action<TestbedMember>? Starting;

    public int Index { get; }

    public string Name => ((char)('a' + Index)).ToString();

    public MemberVolume Disk { get; }

    public FaultShim Shim { get; }

    public string PeerUrl => $"{Scheme}://{_network.AddressOf(Index)}:2380";

    public Cluster.ClusterClient Cluster { get; }

    public Maintenance.MaintenanceClient Maintenance { get; }

    public KV.KVClient KeyValue { get; }

    public Lease.LeaseClient Leases { get; }

    public Watch.WatchClient Watches => new(_channel);

    public Auth.AuthClient Auth => new(_channel);

    public Protocol.V1.Tenants.TenantsClient Tenants => new(_channel);

    /// <summary>The certificates, or null without TLS.</summary>
    public TestbedAccess? Access { get; }

    public bool IsRunning => _process is { HasExited: false };

    public int? ProcessId => _process?.Id;

    /// <summary>The exit code if the process exited without being killed; otherwise null.</summary>
    public int? UnexpectedExitCode => _process is { HasExited: true } ended ? ended.ExitCode : null;

    public string ClientUrl => $"{Scheme}://{_network.AddressOf(Index)}:2379";

    private string Scheme => Access is null ? "http" : "https";

    /// <summary>Creates a separate connection for a client.</summary>
    public GrpcChannel Connect(string user = TestbedAccess.Client) => GrpcChannel.ForAddress(ClientUrl, new GrpcChannelOptions
    {
        DisposeHttpClient = true,
        InitialReconnectBackoff = TimeSpan.FromMilliseconds(100),
        MaxReconnectBackoff = TimeSpan.FromSeconds(1),
        MaxReceiveMessageSize = null,
        HttpHandler = CreateHandler(user),
    });

    public SocketsHttpHandler CreateHandler(string user) => new()
    {
        SslOptions = Access?.OptionsFor(user) ?? new(),
        UseProxy = false,
        ConnectTimeout = TimeSpan.FromSeconds(1),
        KeepAlivePingDelay = TimeSpan.FromSeconds(2),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(2),
    };

    /// <summary>
    /// Starts the server as a member of a new cluster, or to join an existing one. If its disk contains data, it keeps its existing
    /// identity.
    /// </summary>
    public void Start(bool isNewCluster, string initialCluster)
    {
        _arguments =
        [
            .. _setup.MemoryBytes is { } bytes ? MemoryGroup.Create(_network.NamespaceOf(Index), bytes) : [],
            // Unlike ip netns exec, nsenter leaves the control groups visible.
            "nsenter", $"--net=/run/netns/{_network.NamespaceOf(Index)}",
            "env", $"LD_PRELOAD={_shimLibrary}", $"FAULT_SHIM={Shim.Path}", .. _setup.Leaks ? ["FAULT_LEAK=1"] : (string[])[],
            .. _setup.FindServer(Index, isFounder: isNewCluster), .. Access?.ServerFlags ?? [],
            .. ServerProgram.GetClusterFlags(
                Name, Disk.DataDirectory, ClientUrl, PeerUrl, initialCluster, isNewCluster ? "new" : "existing"),
            .. _setup.Flags,
        ];
        Restart();
    }

    /// <summary>Whether the member has applied the highest cluster version that it supports.</summary>
    public async Task<bool> HasLatestVersionAsync()
    {
        using var call = new Protocol.V1.MemberStatus.MemberStatusClient(_channel).Watch(new() { Once = true });
        var status = await call.ResponseStream.ReadAllAsync().SingleAsync();
        return status.ClusterVersion == status.MaxClusterVersion;
    }

    /// <summary>Restarts the server with the same arguments, unless it is running.</summary>
    public void Restart() => Disk.Use(() =>
    {
        if (IsRunning)
            return;
        Starting?.Invoke(this);
        _process = ChildProcess.Start(_arguments[0], _arguments[1..], onLine: Log);
    });

    /// <summary>Kills the process, and discards all that it has not synced.</summary>
    public Task CutPowerAsync() => Disk.CutPowerAsync(async () =>
    {
        await KillAsync();
        Shim.SetTrap(DataFolders.None);
    });

    /// <summary>Sends SIGKILL.</summary>
    public async Task KillAsync()
    {
        if (Interlocked.Exchange(ref _process, null) is { } process)
            await process.DisposeAsync();
    }

    public Task SuspendAsync() => _process?.SuspendAsync() ?? Task.CompletedTask;

    public Task ResumeAsync() => _process?.ResumeAsync() ?? Task.CompletedTask;

    /// <summary>Heals all clock, disk, network and process faults.</summary>
    public async Task HealAsync()
    {
        Shim.ClockOffset = TimeSpan.Zero;
        Shim.SyncDelay = TimeSpan.Zero;
        Disk.Free();
        await _network.HealAsync(Index);
        await ResumeAsync();
    }

    /// <summary>The last lines of the log.</summary>
    public IEnumerable<string> GetRecentOutput()
    {
        lock (_logging)
            return File.Exists(_logFile) ? [.. File.ReadLines(_logFile).TakeLast(15)] : [];
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _channel.Dispose();
        Shim.Dispose();
        Disk.Dispose();
    }

    private void Log(string line)
    {
        lock (_logging)
            File.AppendAllLines(_logFile, [line]);
    }
}
