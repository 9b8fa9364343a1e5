// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

internal static class RestoreCommand
{
    private static readonly Option<string> To = new("--to") { Description = "The time to restore: \"5m ago\" or 2026-12-17T01:30:00Z." };
    private static readonly Option<long?> Revision = new("--revision") { Description = "The last revision to restore." };
    private static readonly Option<string> Backup = new("--backup") { Description = "The RaftBackup to start from." };
    private static readonly Option<string> Name = new("--name") { Description = "The new RaftCluster. Default: CLUSTER-restored." };

    public static Command Create() => new Command("restore", "Restore a cluster's data into a new one. The original does not change.")
    {
        Flags.Cluster, To, Revision, Backup, Name, Flags.Store, Flags.Yes,
    }.Changing(RunAsync);

    private static async Task RunAsync(Invocation call)
    {
        DateTime? time = call.Get(To) is { } text ? TimeText.ParseTime(text, DateTime.UtcNow) : null;
        if (time is not null && call.Get(Revision) is not null)
            throw new PluginException("give either --to or --revision");

        var source = await call.GetClusterAsync();
        var name = call.Get(Name) ?? $"{source.Name()}-restored";
        if (!call.Get(Flags.DryRun) && await call.Api.FindAsync<RaftCluster>(name) is not null)
            throw new PluginException($"RaftCluster {name} exists, and a restore never overwrites data; choose another --name");
        if (time is not null && call.Get(Backup) is null && call.Get(Flags.Store) is null)
            await AwaitArchiveAsync(call, source, time.Value);

        var origin = call.Get(Backup) is { } backup
            ? new BackupBootstrapSpec { Name = (await call.Api.GetAsync<RaftBackup>(backup)).Name() }
            : new()
            {
                StoreRef = await BackupCommands.SelectStoreAsync(call, source),
                ClusterName = source.Name(),
                ClusterId = source.Status.ClusterId,
            };
        origin.Target = time is null && call.Get(Revision) is null ? null : new() { Time = time, Revision = call.Get(Revision) };

        // The copy must not take over the addresses of the original, and its members need certificates for their own names.
        var spec = source.Spec;
        (spec.Bootstrap, spec.Paused, spec.RestartAt, spec.ClientService) = (new() { Backup = origin }, false, null, null);
        spec.Tls = new() { Enabled = spec.Tls.Enabled, CertificateDays = spec.Tls.CertificateDays, AuthorityDays = spec.Tls.AuthorityDays };
        if (!await call.CreateAsync<RaftCluster>(name, spec))
            return;

        var restored = await call.WaitAsync<RaftCluster>(name, cluster =>
            Invocation.Condition(cluster, ConditionTypes.BootstrapFailed) is { Status: true } failure
                ? throw new PluginException($"{failure.Message}; correct or delete RaftCluster {name}")
                : Invocation.Condition(cluster, ConditionTypes.Available) is { Status: true } ? null : Invocation.Activity(cluster));
        var state = time is null ? "" : $" with the state of {TimeText.Format(time)}";
        call.Say($"{name} is available at {name}-client:2379{state}. {restored.Status.Bootstrap?.Warning}");
    }

    /// <summary>Checks that the archive covers a time. The status lags behind, so a recent time gets a moment to appear in it.</summary>
    private static Task<RaftCluster> AwaitArchiveAsync(Invocation call, RaftCluster source, DateTime time) =>
        call.WaitAsync<RaftCluster>(source.Name(), cluster =>
        {
            var isArchiving = Invocation.Condition(cluster, BackupConditionTypes.Archiving)?.Status == true;
            return cluster.Status.Backup?.Recoverable switch
            {
                { } range when range.From <= time && time <= range.To => null,
                var range when isArchiving && !(time < range?.From) => "waiting for the log archive to reach that time",
                { From: not null } range => throw new PluginException(
                    $"{TimeText.Format(time)} is outside the archive: {TimeText.Format(range.From)} to {TimeText.Format(range.To)}"),
                _ => throw new PluginException($"{source.Name()} has no log archive; use --backup, or name an archive's --store"),
            };
        });
}
