// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Requests;

/// <summary>
/// Generates the steps for a seed. Each seed selects the features that its sequence uses (swarm testing, Groce et al., 2012), because a
/// feature that is always used can hide bugs in other features.
/// </summary>
internal static class SequenceGenerator
{
    private const int StepsMin = 30;
    private const int StepsMax = 60;

    public static IReadOnlyList<SequenceStep> Generate(int seed, Feature allowed)
    {
        var random = new RandomChoices(seed);
        bool Takes(Feature feature, int percent) => random.Percent(percent) && allowed.HasFlag(feature);
        var (hasMaintenance, hasAlarms) = (Takes(Feature.Maintenance, 40), Takes(Feature.Alarms, 12));
        // Watches and alarms are never combined: syncing the watchers requires a write, which an alarm would block.
        var (hasLeases, hasWatches, hasAuth) =
            (Takes(Feature.Leases, 45), Takes(Feature.Watches, 45) && !hasAlarms, Takes(Feature.Auth, 30) && !hasAlarms);

        var hasCoordination = Takes(Feature.Coordination, 20) && !hasAlarms && !hasAuth;
        var leases = new RandomLeaseRequests(random);
        // etcd checks alarms only at the top level of a transaction (see docs/reference/compatibility.md).
        var kv = new KvRequests(
            random, nestedMax: hasAlarms ? 0 : 2, checksPermissions: hasAuth, hasLeases ? leases.Id : () => 7);
        var maintenance = new MaintenanceRequests(random);
        var watches = new WatchRequests(random, kv, checksPermissions: hasAuth);
        var auth = new AuthRequests(random, kv);
        var coordination = new CoordinationRequests(random);

        var steps = new List<SequenceStep>();
        if (hasAuth && random.Percent(80)) steps.AddRange(auth.Setup());
        var length = steps.Count + random.Between(StepsMin, StepsMax);
        while (steps.Count < length)
        {
            var user = hasAuth ? auth.Caller() : null;
            steps.AddRange(random.Weighted<IEnumerable<SequenceStep>>(
                (30, () => [new CallStep(kv.Any(), user)]),
                (15, () => [new CallStep(kv.Write(), user)]),
                (hasMaintenance ? 8 : 0, () => [new CallStep(maintenance.Any(), user)]),
                (hasAlarms ? 6 : 0, () => [new CallStep(maintenance.Alarm(), user)]),
                (hasLeases ? 15 : 0, () => leases.Any().Select(call => call with { User = user })),
                (hasCoordination ? 12 : 0, coordination.Any),
                (hasWatches ? 15 : 0, () => [watches.Any(user)]),
                (hasAuth ? 12 : 0, () => [new CallStep(auth.Any(), user)]),
                (hasAuth ? 2 : 0, AuthRequests.Login)));
        }

        return [.. steps.Select(StreamEveryThirdRange)];
    }

    private static SequenceStep StreamEveryThirdRange(SequenceStep step, int index) =>
        step is CallStep { Request: RangeRequest } call && index % 3 == 0 ? call with { IsStreamed = true } : step;
}
