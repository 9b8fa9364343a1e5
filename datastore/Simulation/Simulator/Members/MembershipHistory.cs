// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Consensus;

namespace Raft.Simulation.Members;

/// <summary>Tracks the membership changes that the members apply.</summary>
internal sealed class MembershipHistory
{
    private readonly SortedDictionary<LogIndex, Configuration> _unconfirmed = [];
    private readonly HashSet<MemberId> _removed = [];
    private Configuration _confirmed;
    private ulong _lastMemberId;

    public MembershipHistory(int initialVoters)
    {
        _lastMemberId = (ulong)initialVoters;
        _confirmed = PreviousConfiguration = LatestConfiguration = new Configuration(
            [.. Enumerable.Range(1, initialVoters).Select(static id => new MemberId((ulong)id))], []);
    }

    /// <summary>Raised the first time that any member applies a new configuration.</summary>
    public event Action<Configuration>? Changed;

    /// <summary>The configuration after the latest change that a member has applied.</summary>
    public Configuration LatestConfiguration { get; private set; }

    /// <summary>The configuration before the latest change.</summary>
    public Configuration PreviousConfiguration { get; private set; }

    public int Changes { get; private set; }

    public LogIndex LatestChange { get; private set; } = new(1);

    public bool HasUnconfirmedChange => _unconfirmed.Count > 0;

    /// <summary>IDs are printed in hexadecimal. Skipping those with letters makes each member's name a number.</summary>
    public ulong NewMemberId()
    {
        _lastMemberId++;
        return ulong.Parse($"{_lastMemberId}", NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
    }

    /// <summary>Whether the removal of a member was confirmed. Only then may the member stop permanently.</summary>
    public bool IsRemoved(MemberId member) => _removed.Contains(member);

    /// <summary>Called when a member applies a membership change.</summary>
    public void OnConfigurationApplied(LogIndex index, Configuration configuration)
    {
        if (index <= LatestChange)
            return;
        LatestChange = index;
        if (configuration == LatestConfiguration)
            return;
        Changes++;
        (PreviousConfiguration, LatestConfiguration) = (LatestConfiguration, configuration);
        _unconfirmed[index] = configuration;
        Changed?.Invoke(configuration);
    }

    /// <summary>
    /// Confirms all membership changes up to the given index, which is the applied index of the leader or of a member that has applied its
    /// own removal.
    /// </summary>
    public void OnChangeConfirmed(LogIndex applied)
    {
        while (_unconfirmed.Count > 0 && _unconfirmed.First() is var (index, configuration) && index <= applied)
        {
            _removed.UnionWith(_confirmed.Members.Except(configuration.Members));
            _confirmed = configuration;
            _unconfirmed.Remove(index);
        }
    }
}
