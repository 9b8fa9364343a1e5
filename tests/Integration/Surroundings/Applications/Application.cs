// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Applications;

/// <summary>
/// A program that uses the cluster through a real client library. It watches the key <c>tick</c>, renews a lease, waits for the lock
/// <c>locks/NAME</c>, and puts <c>writes/NAME/NUMBER</c> once per second. Each activity has its own connection, so that the errors of one
/// cannot wake another. After an error, the activity pauses, connects and logs in again, and continues where it was.
/// </summary>
/// <remarks>
/// The arguments are the name, the folder of the certificates, the revision of the first tick, and the endpoints. The output has the lines
/// <c>watch ok REVISION VERSION</c>, <c>lease ok ID</c>, <c>lock ok</c>, <c>write ok NUMBER</c> and <c>ACTIVITY error TEXT</c>.
/// </remarks>
internal record Application(string Name, string[] Command)
{
    public const string User = "app", Password = "secret";

    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(24);

    public static IReadOnlyList<Application> All =>
    [
        InGo("go"),
        InGo("go-pings", "-pings") with { KnowsAllMembers = true },
        new("python", [.. Python, "library"]),
        new("json", [.. Python, "json"]),
        new("dotnet", [Environment.ProcessPath!, DotnetApplication.Command]),
    ];

    public TimeSpan RenewalInterval { get; init; } = Pause;

    public bool KnowsAllMembers { get; init; }

    /// <summary>By how much chance can delay the library's next attempt to connect, after its member was down for some seconds.</summary>
    public TimeSpan ReconnectSpread { get; init; }

    private static string[] Python => ["/usr/bin/python3", Repository.Find("tests/Integration/Surroundings/Applications/application.py")];

    public virtual List<Track> CreateTracks(Timeline timeline) =>
    [
        new WatchTrack(Name, timeline),
        new LeaseTrack(Name, timeline, LeaseTime, RenewalInterval),
        new LockTrack(Name, timeline),
        new WriteTrack(Name, timeline, Pause),
    ];

    /// <summary>The library looks for due renewals twice per second. It reconnects after about 5, 9 and 16 s, with a random part.</summary>
    private static Application InGo(string name, params string[] flags) =>
        new(name, [ToolCache.GetPath("go-application", "tests/build-go-clients.sh"), .. flags])
        {
            RenewalInterval = (LeaseTime / 3) + TimeSpan.FromMilliseconds(500),
            ReconnectSpread = TimeSpan.FromSeconds(10),
        };
}
