// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text.RegularExpressions;
using Raft.Client.Commands;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Plugin.Runtime;
using k8s.Models;

namespace Raft.Operator.Plugin.Commands;

internal static partial class RestoreCommand
{
    private static readonly Option<string> To = new("--to") { Description = "The time to restore: \"5m ago\" or 2026-12-17T01:30:00Z." };
    private static readonly Option<long?> Revision = new("--revision") { Description = "The last revision to restore." };
    private static readonly Option<long?> LogIndex = new("--log-index") { Description = "The last log entry to restore." };
    private static readonly Option<string> Backup = new("--backup") { Description = "The RaftBackup to start from." };
    private static readonly Option<string> ClusterId = new("--cluster-id") { Description = "An ID from `kubectl raft backups`." };
    private static readonly Option<string> Image = new("--image") { Description = "The image and tag. Default: those of the original." };
    private static readonly Option<string> Name = new("--name") { Description = "The new RaftCluster. Default: CLUSTER-restored." };

    private static readonly Option<long?> Bump = new("--bump-revision")
    {
        Description = "Added to the revision. 0 keeps the revision and the history. By default, the revision jumps to the clock.",
    };

    private static readonly Option<bool> InPlace = new("--in-place") { Description = "Return the running cluster to that state." };

    public static Command Create() => new Command("restore", "Restore a cluster's data into a new one, or in place.")
    {
        Flags.Cluster, To, Revision, LogIndex, Backup, ClusterId, InPlace, InPlaceRestore.Discard, Image, Name, Bump, Flags.Store,
        Flags.Yes,
    }.Changing(RunAsync);

    private static async Task RunAsync(Invocation call)
    {
        DateTime? time = call.Get(To) is { } text ? TimeArguments.ParseTime(text, DateTime.UtcNow) : null;
        var target = new RestoreTargetSpec { Time = time, Revision = call.Get(Revision), LogIndex = call.Get(LogIndex) };
        var targets = new object?[] { target.Time, target.Revision, target.LogIndex }.Count(static given => given is not null);
        if (targets > 1)
            throw new PluginException("give either --to, --revision or --log-index");
        if (call.Get(Bump) is < 0 or > BootstrapSpec.BumpRevisionMax)
            throw new PluginException($"--bump-revision must be between 0 and {BootstrapSpec.BumpRevisionMax}");

        if (call.Get(InPlaceRestore.Discard) && !call.Get(InPlace))
            throw new PluginException($"{InPlaceRestore.Discard.Name} applies only to --in-place");

        var backup = call.Get(Backup) is { } named ? await call.Api.GetAsync<RaftBackup>(named) : null;
        if (call.Get(InPlace))
            await RestoreInPlaceAsync(call, backup, targets == 0 ? null : target);
        else
            await RestoreCopyAsync(call, backup, targets == 0 ? null : target);
    }

    private static async Task RestoreInPlaceAsync(Invocation call, RaftBackup? backup, RestoreTargetSpec? target)
    {
        if (call.Get(Image) is not null || call.Get(Name) is not null || call.Get(Bump) is not null)
            throw new PluginException("--name, --image and --bump-revision apply only to a new cluster; omit them, or --in-place");

        var cluster = await call.GetClusterAsync(call.Get(Flags.Cluster) ?? backup?.Spec.ClusterRef.Name);
        var origin = backup is not null
            ? new BackupBootstrapSpec { Name = backup.Name() }
            : new() { StoreRef = await BackupCommands.SelectStoreAsync(call, cluster), ClusterId = call.Get(ClusterId) };
        origin.Target = target;
        await new InPlaceRestore(call, cluster, origin).RunAsync();
    }

    private static async Task RestoreCopyAsync(Invocation call, RaftBackup? backup, RestoreTargetSpec? target)
    {
        var time = target?.Time;
        var source = await FindSourceAsync(call, call.Get(Flags.Cluster) ?? backup?.Spec.ClusterRef.Name);
        var origins = new RestoreOrigins(call, time, call.Get(ClusterId));
        var origin = backup is not null ? new BackupBootstrapSpec { Name = backup.Name() }
            : source is not null ? await origins.FindAsync(source)
            : await origins.FindLostAsync(call.Get(Flags.Cluster));
        var name = call.Get(Name) ?? $"{source?.Name() ?? origin.ClusterName ?? backup?.Spec.ClusterRef.Name}-restored";
        if (!call.Get(Flags.DryRun) && await call.Api.FindAsync<RaftCluster>(name) is not null)
            throw new PluginException($"RaftCluster {name} exists, and a restore never overwrites data; use another --name, or --in-place");

        origin.Target = target;
        origin.BumpRevision = call.Get(Bump);

        // The copy must not take over the addresses of the original, and its members need certificates for their own names.
        var spec = source?.Spec ?? new();
        if ((call.Get(Image) ?? (source is null ? await GuessImageAsync(call) : null)) is { } image)
        {
            spec.Version = ImageName.VersionOf(image) ?? throw new PluginException($"the image '{image}' needs a tag");
            spec.Image = image[..^(spec.Version.Length + 1)];
        }

        if (source is null)
            await Console.Error.WriteLineAsync($"warning: {name} gets default settings and {ImageName.Of(spec)}; see --dry-run");
        (spec.Bootstrap, spec.Paused, spec.RestartAt, spec.ClientService) = (new() { Backup = origin }, false, null, null);
        (spec.Tls.ServerSecretName, spec.Tls.PeerSecretName, spec.Tls.OperatorSecretName) = (null, null, null);
        spec.Tls.ExtraSubjectNames = null;
        spec.Hibernated = null;
        if (!await call.CreateAsync<RaftCluster>(name, spec))
            return;

        var restored = await call.WaitAsync<RaftCluster>(name, cluster =>
            Invocation.Condition(cluster, ConditionTypes.BootstrapFailed) is { Status: true } failure
                ? throw new PluginException($"{failure.Message}; correct or delete RaftCluster {name}")
            : Invocation.Condition(cluster, ConditionTypes.Available) is { Reason: StartObstacle.Replaced } block
                ? throw new PluginException($"RaftCluster {name} has been created, but waits for your decision. {block.Message}")
            : Invocation.Condition(cluster, ConditionTypes.Available) is { Status: true } ? null : Invocation.Activity(cluster));
        var result = restored.Status.Bootstrap;
        var state = (result?.StateAt ?? time) is { } reached ? $" with the state of {TimeText.Format(reached)}" : "";
        call.Say($"{name} is available at {name}-client:2379{state}. {result?.Warning} {result?.BumpWarning}".TrimEnd());
    }

    /// <summary>Returns null if the cluster no longer exists.</summary>
    private static async Task<RaftCluster?> FindSourceAsync(Invocation call, string? name) =>
        name is not null ? await call.Api.FindAsync<RaftCluster>(name)
        : await call.Api.ListAsync<RaftCluster>() is [] ? null
        : await call.GetClusterAsync();

    /// <summary>Backups do not name an image. A released operator has the same registry and tag as its datastore.</summary>
    private static async Task<string> GuessImageAsync(Invocation call) =>
        (await call.Api.ListAsync<RaftCluster>()).Select(cluster => ImageName.Of(cluster.Spec)).FirstOrDefault()
        ?? (await OperatorPods.FindAsync(call) ?? []).SelectMany(pod => pod.Spec.Containers)
            .Select(one => ReleasedOperator().Match(one.Image)).FirstOrDefault(match => match.Success)?.Result("${1}raft-datastore:$2")
        ?? throw new PluginException("the cluster is gone, so give the image of the new one with --image REPOSITORY:TAG");

    [GeneratedRegex(@"^(.*)raft-operator:([0-9]+\.[0-9]+\.[0-9]+[^@]*)$")]
    private static partial Regex ReleasedOperator();
}
