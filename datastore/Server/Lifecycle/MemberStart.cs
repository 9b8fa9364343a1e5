// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Raft.Consensus;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Lifecycle.Starting;
using Raft.Server.Limits;
using Raft.Server.Logs.Audit;
using Raft.Server.Settings;
using Raft.Server.Upkeep.Corruption;
using Raft.Server.Upkeep.Memory;
using Raft.Storage;
using Raft.Storage.Disk;
using Raft.Storage.Ordered;
using Raft.Transport;

namespace Raft.Server.Lifecycle;

/// <summary>Wires the log, the store, the node and the transport together. <see cref="MemberConfiguration"/> has their settings.</summary>
internal static class MemberStart
{
    /// <summary>Opens the log and the store, and starts participating in the cluster.</summary>
    /// <param name="connections">Connection settings for peers, without the identity.</param>
    /// <param name="directory">The initialized data directory.</param>
    /// <param name="endpoint">Exposes this member to its peers.</param>
    /// <param name="failed">Called when the member cannot continue.</param>
    /// <param name="removed">
    /// Called when this member learns that it has been removed from the cluster. The argument describes how the removal was detected. May
    /// be called more than once, even before this method returns.
    /// </param>
    /// <exception cref="CannotStartException">This member's data may be corrupt.</exception>
    public static async Task<RunningMember> StartAsync(
        ServerOptions options, PeerOptions connections, DataDirectory directory, PeerEndpoint endpoint, Action<Exception> failed,
        Action<string> removed, AuditLog audit, LimitTable limits, TimeProvider time, ILoggerFactory loggers)
    {
        var (identity, logger) = (directory.Identity!, loggers.CreateLogger<RunningMember>());

        // Open the log first, so that corruption is detected before any file is modified. Opening the store immediately starts its
        // recovery.
        var spaceWait = new SpaceWait(logger.WaitingForSpace);
        var (log, recovered) = directory.OpenLog(MemberConfiguration.CreateLogOptions(options) with { SpaceWait = spaceWait });

        // The spare log counts as free space, but the node trims it only once the store is open.
        if (Volume.Of(directory.Path) is var volume && volume.FreeBytes < volume.ReserveBytes)
        {
            log.DropSpare();
        }

        var store = directory.OpenStore(MemberConfiguration.CreateStoreOptions(options) with { SpaceWait = spaceWait });
        if (identity.FormedCluster)
        {
            var history = new HistoryRecord { ClusterId = identity.ClusterId, BeganEmpty = true };
            await InitialState.WriteAsync(store, InitialIdentity.GetMembers(identity), history);
            recovered = await RestoredTerm.RaiseAsync(recovered, store, identity, connections, time);
        }

        // The node dials its peers while it is being created.
        RunningMember? member = null;
        var storedHistory = InitialState.ReadHistory(store);
        HistoryRecord GetHistory() => member?.Node.History ?? storedHistory;
        var peers = MemberConfiguration.CreatePeerOptions(connections, options, directory) with
        {
            IsMigrating = () => member?.Node.IsMigrating ?? true,
            Histories = new(() => Describe(GetHistory()), Quorum.Size(identity.InitialMembers.Count)),
        };
        var inbox = new NodeInbox(
            identity.ClusterId, store, source => removed($"member {source}"),
            source => failed(LostData.CreateError(identity, options, "was started before", $"member {source}", GetHistory().AwaitsId)));
        var transport = new PeerTransport(peers, inbox, loggers.CreateLogger<PeerTransport>());
        var loop = new NodeLoop(options.HeartbeatInterval, log);
        var scans = Channel.CreateUnbounded<Action<Action>>();
        var garbage = new BulkGarbage(new ProcessHeap());
        var ports = new NodePorts(
            log, store, transport, transport, loop.Wake, work => loop.RunInBackground(() => garbage.RunAndCollect(work)), failed)
        {
            SpareLog = log,
            LeaseRevoked = audit.AddRevocation,
            Warn = logger.NodeWarning,
            RunScan = scan => scans.Writer.TryWrite(scan),
            PauseCompaction = (work, resume) => member!.Pace.Resume(work, resume),
            SpareLogLost = error => logger.SpareLogLost(error.Message),
            IsDamage = error => DataDamage.IsReportedBy(error)
                || (error is StoreException or { InnerException: StoreException } && store.Damage.IsFound),
            Removed = () => removed("local Raft log"),
            ClusterVersionApplied = version =>
            {
                directory.RaiseClusterVersion(version);
                logger.ClusterVersionApplied(directory.ClusterVersion, Protocol.ClusterVersion.Latest);
            },
        };
        var node = new Node.Node(MemberConfiguration.CreateNodeOptions(options, limits, identity), ports, recovered);
        var isRestored = identity.FormedCluster && node.Status.Consensus.Last == InitialState.Origin && node.Store.Revision > 1;
        member = new RunningMember(identity, log, store, transport, loop, node, spaceWait, options, limits, audit, time, loggers)
        {
            RestoredRevision = isRestored ? node.Store.Revision : null,
        };
        logger.IdentityKnown(identity.MemberId, identity.ClusterId);
        try
        {
            if (options.InitialCorruptCheck && !node.Status.IsRemoved && !store.Damage.IsFound)
            {
                await member.Corruption.CheckBeforeServingAsync(store.SizeBytes.InUse, CancellationToken.None);
            }
        }
        catch (StoreException) when (store.Damage.IsFound)
        {
            // The cluster may need this member's vote; see DamageResponse.
        }
        catch
        {
            await member.DisposeAsync();
            throw;
        }

        // A damaged peer asks for a linearizable hash before it leaves. The same accident may just have hit this member.
        var files = new LostFileCheck(new(directory, log, store), store);
        inbox.Hash = async (request, stop) =>
        {
            await (request.Linearizable ? files.RunAsync(stop) : Task.CompletedTask);
            return await member.Hashing.HandleAsync(request, stop);
        };
        inbox.Attach(node);
        endpoint.Serve(peers, inbox, transport);
        if (node.Status.Consensus.Configuration.Voters.SetEquals([new MemberId(identity.MemberId)]))
        {
            node.Campaign(); // a sole voter does not need to wait for the election timeout
        }

        member.Space.Report();
        loop.Start(node, status =>
        {
            member.Fleet.Observe(hasWritesInFlight: status.Applied < status.Last.Index);
            member.Health.Observe(status.Leader);
        });
        MemberTasks.Start(member, options, directory, scans.Reader, time, logger);
        var damage = new DamageResponse(node, store.Damage, transport, failed, time, logger);
        member.Tasks.StartPeriodic("Checking the files", files.RunAsync, LostFileCheck.Interval);
        member.Tasks.Start("Responding to damage", damage.RunAsync);
        return member;
    }

    private static PeerHistory Describe(HistoryRecord history) =>
        new() { Id = history.Id, AwaitsId = history.AwaitsId, BeganUnixMs = history.BeganUnixMs };
}
