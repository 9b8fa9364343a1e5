// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.World.Checks;

namespace Raft.World;

/// <summary>The history of a cluster, as far as the checks need it.</summary>
internal sealed class ClusterHistory(Configuration founders)
{
    private Configuration _previousConfiguration = founders;

    public SafetyChecker Checker { get; } = new(static _ => null);

    /// <summary>The latest configuration that any member has applied.</summary>
    public Configuration Configuration { get; private set; } = founders;

    /// <summary>If no member has applied an entry before, tracks its membership change and checks that a quorum has stored it.</summary>
    public void CheckCommitted(MemberId member, LogEntry entry, Func<MemberId, bool> holdsDurably)
    {
        if (entry.Id.Index <= Checker.LastApplied)
            return;
        var isDurable = IsQuorum(Configuration) || IsQuorum(_previousConfiguration);
        if (entry.Kind == EntryKind.ConfigurationChange)
            (_previousConfiguration, Configuration) = (Configuration, Configuration.Apply(ConfigurationChange.Decode(entry.Data)));
        SafetyChecker.CheckDurableOnQuorum(member, entry.Id, isDurable);

        bool IsQuorum(Configuration configuration) => configuration.Voters.Count(holdsDurably) >= configuration.Quorum;
    }
}
