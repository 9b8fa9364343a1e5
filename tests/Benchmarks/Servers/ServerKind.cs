// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;

namespace Raft.Benchmarks.Servers;

/// <summary>A server that takes part in the comparison.</summary>
/// <param name="Program">The executable and its options.</param>
/// <param name="IsDurable">Whether the server stores data, so that restarts and failures can be measured.</param>
internal sealed record ServerKind(ServerProgram Program, bool IsDurable)
{
    /// <summary>The name of this repository's server, against which the other servers are compared.</summary>
    public const string Raft = "raft";

    /// <summary>Another build of this repository's server.</summary>
    public const string Baseline = "baseline";

    public const string Etcd = "etcd";

    /// <summary>etcd 3.6 or later.</summary>
    public const string NewerEtcd = "newer-etcd";

    public const string Ceiling = "ceiling";

    /// <summary>The advice of the production guide.</summary>
    public const int AgentsInLeastMemory = 800, AgentsPerGiB = 3_500, NodesPerCore = 20_000;

    // Raises the quota, because a long run would exceed etcd's default.
    private const string Quota = "--quota-backend-bytes=8589934592";

    // Selects the datastore's runtime settings. The no-op server would otherwise inherit those of the load generator.
    private static readonly Dictionary<string, string> Variables = new()
    {
        ["DOTNET_gcServer"] = "0",
        ["DOTNET_gcConcurrent"] = "1",
        ["DOTNET_HillClimbing_Disable"] = "1",
        ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "8",
    };

    // The environment of the datastore's image (datastore/Server/Dockerfile).
    private static readonly Dictionary<string, string> Image = new() { ["MALLOC_ARENA_MAX"] = "1" };

    public string Name => Program.Name;

    public bool IsEtcd => Name is Etcd or NewerEtcd;

    /// <summary>The effect of <see cref="ForLargeStore"/> on this machine, as a sentence for the report.</summary>
    public static string LargeStoreMemory => MemoryGroup.IsAvailable()
        ? "A control group limits each member of this server to 1 GiB, including its page cache."
        : "This server has `--memory-limit=1GiB`. **Nothing enforces that here,** so its page cache can use the whole machine.";

    /// <summary>Sets the memory limit of this server, and a quota that holds tens of GB. etcd cannot run within that limit.</summary>
    public ServerKind ForLargeStore() => WithMemory(1L << 30, $"--quota-backend-bytes={64L << 30}");

    /// <summary>Gives this server the memory that the manual advises for a fleet.</summary>
    public ServerKind ForFleet(int agents) => WithMemory(GetFleetMemory(agents));

    public static long GetFleetMemory(int agents) =>
        agents <= AgentsInLeastMemory ? 256L << 20 : (1L + ((agents - 1) / AgentsPerGiB)) << 30;

    /// <summary>Makes the sizes of pools and caches independent of the machine's cores and memory.</summary>
    public ServerKind OnFixedMachine() => this with
    {
        Program = Program.With("--memory-limit=1GiB") with
        {
            Variables = new Dictionary<string, string>(Program.Variables) { ["DOTNET_PROCESSOR_COUNT"] = "2" },
        },
    };

    public static ServerKind OfRaft(string name, string path) =>
        new(new ServerProgram(name, path, "/readyz") { Options = [Quota, "--log-level=warn"], Variables = Image }, IsDurable: true);

    public static ServerKind OfEtcd(string name, string path) =>
        new(new ServerProgram(name, path, "/health") { Options = [Quota, "--logger=zap", "--log-level=warn"] }, IsDurable: true);

    public static ServerKind OfCeiling() => new(
        new ServerProgram(Ceiling, Environment.ProcessPath!, "/")
        {
            CreateArguments = member => [CeilingProcess.Command, $"{member.ClientPort}"],
            Variables = Variables,
        },
        IsDurable: false);

    private ServerKind WithMemory(long bytes, params string[] options) => IsEtcd ? this : this with
    {
        Program = Program.With([$"--memory-limit={bytes >> 20}MiB", .. options]) with
        {
            EnforcedMemoryBytes = MemoryGroup.IsAvailable() ? bytes : null,
        },
    };
}
