// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.World.Rules;

namespace Raft.World;

/// <summary>
/// Searches for a random script that loses data under a broken rule, then shrinks the script by removing unnecessary actions.
/// </summary>
internal static class CounterexampleSearch
{
    private const int ActionsMin = 3;
    private const int ActionsMax = 16;

    /// <summary>How long to wait for damage after the last action.</summary>
    private const int SettleMs = 4000;

    /// <summary>How long a scenario continues after the damage, so that the viewer can see it.</summary>
    private const int TailMs = 300;

    /// <summary>Tries one random script.</summary>
    /// <param name="rule">The broken rule.</param>
    /// <param name="seed">The seed from which the script is generated.</param>
    /// <param name="isHit">
    /// Decides whether a violation counts as a counterexample. By default, only actual damage or a stopped member counts.
    /// </param>
    /// <returns>A short scenario that reproduces the damage, or null if the script causes none.</returns>
    public static Scenario? Try(BrokenRule rule, ulong seed, Predicate<Violation>? isHit = null)
    {
        isHit ??= static violation => violation.IsDamage || violation.IsStop;
        var (scenario, hit) = Generate(rule, seed, isHit);
        return hit is null ? null : Shrink(scenario with { Until = hit.At }, isHit);
    }

    /// <summary>Runs a random script, whose actions depend on the current state of the cluster.</summary>
    /// <returns>The scenario and the first violation that counts as a counterexample, if any.</returns>
    public static (Scenario Scenario, Violation? Hit) Generate(BrokenRule rule, ulong seed, Predicate<Violation> isHit)
    {
        var random = new SeededRandom(seed);
        var members = random.Below(3) == 0 ? 5 : 3 + random.Below(2);
        var cluster = new Cluster(members, seed: 1, rule);
        var script = new List<ScriptAction>();
        Violation? hit = null;
        for (var remaining = random.Between(ActionsMin, ActionsMax); remaining > 0 && hit is null; remaining--)
        {
            // Some actions must happen while a message is in flight, others only after an election.
            cluster.RunTo(cluster.Now + (random.Below(2) == 0 ? random.Between(10, 150) : random.Between(300, 2500)));
            foreach (var what in Draw(cluster, random).Split(','))
            {
                var action = ScriptAction.Parse($"{cluster.Now.ToString(CultureInfo.InvariantCulture)} {what}");
                script.Add(action);
                cluster.Act(action);
            }

            hit = cluster.Violations.FirstOrDefault(violation => isHit(violation));
        }

        if (hit is null)
        {
            cluster.RunTo(cluster.Now + SettleMs);
            hit = cluster.Violations.FirstOrDefault(violation => isHit(violation));
        }

        return (new Scenario(members, Seed: 1, rule.Id, script, cluster.Now), hit);
    }

    private static Scenario Shrink(Scenario scenario, Predicate<Violation> isHit)
    {
        for (var i = scenario.Script.Count - 1; i >= 0; i--)
        {
            var shorter = scenario with { Script = [.. scenario.Script.Where((_, position) => position != i)], Until = scenario.Until + SettleMs };
            if (FindHit(shorter, isHit) is { } hit)
                scenario = shorter with { Until = hit.At };
        }

        return scenario with { Until = scenario.Until + TailMs };
    }

    private static Violation? FindHit(Scenario scenario, Predicate<Violation> isHit) =>
        Cluster.Run(scenario).Violations.FirstOrDefault(violation => isHit(violation));

    /// <summary>Returns a random action, or a comma-separated list of simultaneous actions.</summary>
    private static string Draw(Cluster cluster, SeededRandom random)
    {
        var members = cluster.Members.ToList();
        var (member, other) = (random.Pick(members), random.Pick(members).Id);
        if (member.Core is null && random.Below(2) == 0)
            return $"start {member.Id}";
        return random.Below(24) switch
        {
            0 or 1 => $"crash {member.Id}",
            2 => $"power {member.Id}",
            3 or 4 => $"timeout {member.Id}",
            5 => $"cut {member.Id} / {other}",
            6 or 7 => Partition(members, random),
            8 => "heal",
            9 => $"get {member.Id}",
            10 => $"stall {member.Id} 1500",
            11 => $"compact {member.Id}",
            12 => random.Below(2) == 0 ? $"remove {member.Id}" : $"voter {members.Count + 1 - random.Below(2)}",
            13 => random.Below(2) == 0 ? $"add {members.Count + 1 - random.Below(2)}" : $"promote {members[^1].Id}",
            14 => $"lead {member.Id}",
            15 or 16 when cluster.Network.InFlight.Count > 0 => Disturb(cluster.Network, random),
            17 or 18 => $"power {member.Id},start {member.Id}",
            19 => string.Join(',', members.Select(static one => $"power {one.Id}").Concat(members.Skip(random.Below(2)).Select(static one => $"start {one.Id}"))),
            20 => string.Join(',', members.Where(one => one.Id != member.Id).Select(static one => $"stall {one.Id} 3000")),
            21 when other != member.Id => $"timeout {member.Id},timeout {other}",
            _ => $"put {(char)('a' + random.Below(26))}",
        };
    }

    private static string Partition(List<ClusterMember> members, SeededRandom random)
    {
        var sides = members.ToLookup(_ => random.Below(2), static member => member.Id);
        return sides.Count == 2 ? $"cut {string.Join(' ', sides[0])} / {string.Join(' ', sides[1])}" : "heal";
    }

    private static string Disturb(Network network, SeededRandom random)
    {
        var message = random.Pick(network.InFlight).Message;
        var newer = network.InFlight.Reverse()
            .Where(flight => (flight.Message.Kind, flight.Message.From, flight.Message.To) == (message.Kind, message.From, message.To))
            .TakeWhile(flight => flight.Message != message).Count();
        return $"{random.Pick(["drop", "hold", "now", "twice"])} {message.Kind} {message.From} {message.To} {newer}";
    }
}
