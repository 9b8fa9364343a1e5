// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;

namespace Raft.Agent.Following;

/// <summary>The connections to a source and its standby, and the copies between them. An import passes it to the follower.</summary>
internal sealed class StandbyLink : IAsyncDisposable
{
    public StandbyLink(FollowTask task, TimeProvider time, ILogger logger)
    {
        var isTrimmed = task.Standby.Credentials?.IsLoginTrimmed == true;

        // The standby has the users of its source, so the agent's user there remains when its own password is replaced by a copy.
        PasswordLogin? login = (task.Standby.Credentials?.User, task.Source.Credentials?.User) switch
        {
            ({ } own, { } shared) when own != shared => new(() => own, () => shared) { Time = time, IsTrimmed = isTrimmed },
            ({ } own, _) => new(() => own) { Time = time, IsTrimmed = isTrimmed },
            _ => null,
        };
        Source = new(task.Source.OpenAll(task.SourceUserDirectory, time));
        Standby = new(task.Standby.OpenAllWith(login, time));
        Findings = new(time, logger);
        SourceUsers = new(Source);
        Leases = new(Source, Standby);
        Users = new(Source, SourceUsers, Standby, Findings, logger);
        Quotas = new(Source, Standby, logger);
        Revisions = new(Source, Standby, Leases, Users, Findings);
    }

    public TimeProvider Time => Source.Time;

    public SourceCluster Source { get; }

    public SourceUsers SourceUsers { get; }

    public StandbyCluster Standby { get; }

    public Findings Findings { get; }

    public LeaseSync Leases { get; }

    public UserSync Users { get; }

    public QuotaSync Quotas { get; }

    public RevisionCopy Revisions { get; }

    public async ValueTask DisposeAsync()
    {
        await Revisions.DisposeAsync();
        Users.Dispose();
        Quotas.Dispose();
        Source.Dispose();
        Standby.Dispose();
    }
}
