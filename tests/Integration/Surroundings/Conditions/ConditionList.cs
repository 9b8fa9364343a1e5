// SPDX-License-Identifier: Apache-2.0

using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests.Conditions;

internal static class ConditionList
{
    /// <summary>
    /// New instances of all conditions. The longest come first, so that the others run while these wait. The graceful stops are apart,
    /// because together they would keep two cores busy.
    /// </summary>
    public static IReadOnlyList<Condition> All =>
    [
        new Outage(120), new GracefulStops(usesTls: true), new Outage(45), new PausedClients(), new SilentNameServer(),
        new RenewedCertificates(), new RollingRestart(), new PacketLoss(), new GracefulStops(usesTls: false), new Outage(10),
        new SlowStart(), new Crash(isOfAll: false), new DistantStops(), new Crash(isOfAll: true), new DataOnFuse(), new SlowDisks(),
    ];

    public static Condition Find(string name) => All.Single(condition => condition.Name == name);
}
