// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;
using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Callers;

/// <summary>
/// An application with a single client that lists all members, and has its library's defaults. It keeps putting <c>writes/NAME/NUMBER</c>,
/// reading the key <c>tick</c> and renewing a lease, and never repeats a call. It also watches <c>tick</c> and lets the
/// library keep another lease alive. It opens these two streams again if the library does not.
/// </summary>
/// <remarks>
/// The arguments and the output are those of an <see cref="Application"/>, with <c>read ok</c> and <c>renew ok</c> instead of the lock.
/// The scheme of the endpoints selects TLS.
/// </remarks>
internal sealed record CallingApplication : Application
{
    public static readonly TimeSpan CallPause = TimeSpan.FromMilliseconds(50);
    public static readonly TimeSpan KeptLeaseTime = TimeSpan.FromSeconds(9);

    private const string Sources = "tests/Integration/Surroundings/Callers";

    private CallingApplication(string name, params string[] command)
        : base(name, command)
    {
        KnowsAllMembers = true;
        RenewalInterval = KeptLeaseTime / 3;
    }

    public static IReadOnlyList<CallingApplication> OfEachLibrary =>
    [
        new("go", Go),
        new("python", Python),
        new("dotnet-etcd", Environment.ProcessPath!, DotnetEtcdCaller.Command),
        new("nodejs", "env", $"NODE_PATH={NodeModules}", "node", Repository.Find($"{Sources}/caller.js")) { RenewsAtRandom = true },
    ];

    /// <summary>These also delete prefixes, revoke leases, take free locks, and put values of 300 KiB.</summary>
    public static IReadOnlyList<CallingApplication> WithVariedCalls => [CreateVaried("go", Go), CreateVaried("python", Python)];

    private string[] FurtherActivities { get; init; } = [];

    /// <summary>Whether a single renewal picks any member, even one that is down, and is not repeated. It fails with any server.</summary>
    private bool RenewsAtRandom { get; init; }

    private static string[] Go => [ToolCache.GetPath("go-caller", "tests/build-go-clients.sh")];

    private static string[] Python => ["/usr/bin/python3", Repository.Find($"{Sources}/caller.py")];

    private static string NodeModules => ToolCache.GetPath("node-etcd3/node_modules", $"{Sources}/node-etcd3.sh");

    public override List<Track> CreateTracks(Timeline timeline) =>
    [
        new WriteTrack(Name, timeline, CallPause) { WorstAllowed = ClientVerdict.Late },
        new RepeatedCallTrack(Name, "read", timeline, CallPause) { WorstAllowed = ClientVerdict.Late },
        new RepeatedCallTrack(Name, "renew", timeline, CallPause)
        {
            WorstAllowed = RenewsAtRandom ? ClientVerdict.Error : ClientVerdict.Late,
        },
        new WatchTrack(Name, timeline) { WorstAllowed = ClientVerdict.Error },
        new LeaseTrack(Name, timeline, KeptLeaseTime, RenewalInterval) { WorstAllowed = ClientVerdict.Error },
        .. FurtherActivities.Select(
            activity => new RepeatedCallTrack(Name, activity, timeline, CallPause) { WorstAllowed = ClientVerdict.Late }),
    ];

    private static CallingApplication CreateVaried(string name, string[] command) =>
        new(name, ["env", "VARIED_CALLS=1", .. command]) { FurtherActivities = ["delete", "revoke", "lock", "large"] };
}
