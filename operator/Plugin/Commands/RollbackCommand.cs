// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Raft.AgentApi;
using Raft.Client.Commands;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Plugin.Runtime;
using k8s.Models;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Previews a rollback with one resource, and then requests exactly the previewed revisions with a second one.</summary>
internal static partial class RollbackCommand
{
    /// <summary>How long the operator may take to notice a new resource.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static readonly Option<string> Prefix = new("--prefix") { Description = "The prefix of the keys.", Required = true };
    private static readonly Option<string> To = new("--to") { Description = "The time to return to: \"10m ago\" or 2026-12-17T01:30:00Z." };
    private static readonly Option<long?> Revision = new("--revision") { Description = "The revision to return to." };
    private static readonly Option<bool> ShowValues = new("--show-values") { Description = "Show the values of the listed keys." };
    private static readonly Option<string> Name = new("--name") { Description = "The RaftRollback. Default: a unique name." };
    private static readonly Option<string> Limits = new("--limits") { Description = "Limits of the Job's pod: cpu=500m,memory=1Gi." };

    public static Command Create() => new Command("rollback", "Return the keys under a prefix to an earlier state, after a preview.")
    {
        Flags.Cluster, Prefix, To, Revision, ShowValues, Name, Limits, Flags.Store, Flags.Yes,
    }.Changing(RunAsync);

    private static async Task RunAsync(Invocation call)
    {
        var target = (call.Get(To), call.Get(Revision)) switch
        {
            ({ } text, null) => new RollbackTargetSpec { Time = TimeArguments.ParseTime(text, DateTime.UtcNow) },
            (null, > 0 and var revision) => new RollbackTargetSpec { Revision = revision },
            _ => throw new PluginException("give either --to with a time, or --revision with a positive number"),
        };
        if (call.Get(Prefix) is not { Length: > 0 } prefix)
            throw new PluginException("the prefix is empty; to return all keys to an earlier state, use `kubectl raft restore`");

        // The API server would reject the name only after the preview.
        if (call.Get(Name) is { } given && !ResourceName().IsMatch(given))
            throw new PluginException(
                $"'{given}' is not a valid --name; use lowercase letters and digits, with hyphens or dots in between");

        var cluster = await call.GetClusterAsync();
        var name = call.Get(Name) ?? $"{cluster.Name()}-rollback-{DateTime.UtcNow:yyyyMMdd}-{NewSuffix()}";
        if (!call.Get(Flags.DryRun) && await call.Api.FindAsync<RaftRollback>(name) is not null)
            throw new PluginException($"RaftRollback {name} exists; choose another --name");

        var request = new
        {
            ClusterRef = new LocalReference { Name = cluster.Name() },
            ClusterId = cluster.Status.ClusterId ?? throw new PluginException($"RaftCluster {cluster.Name()} has not started yet"),
            Prefix = prefix,
            Pod = call.Get(Limits) is { } limits ? new VerificationPodSpec { Resources = new() { Limits = ParseLimits(limits) } } : null,
            StoreRef = call.Get(Flags.Store) is null ? null : await BackupCommands.SelectStoreAsync(call, cluster),
        };

        var preview = await PreviewAsync(call, cluster.Name(), Merge(request, new { Target = target, Preview = true }));
        var (counts, requested) = (preview.Counts!, preview.RequestedRevision);
        var time = preview.TargetTime is null ? "time unknown" : TimeText.Format(preview.TargetTime);
        var summary = $"A rollback to revision {preview.TargetRevision} ({time}) {Ready(preview)!.Message}.";
        if (counts.Created + counts.Changed + counts.Deleted == 0)
        {
            await Console.Error.WriteLineAsync($"{summary} There is nothing to write.");
            return;
        }

        await Console.Error.WriteLineAsync(summary);
        if (preview.Warning is { } warning)
            await Console.Error.WriteLineAsync(Terminal.Clean($"warning: {warning}."));
        await call.ConfirmAsync($"To undo it, together with later writes, use --revision {requested}: {preview.Undo}.");
        var spec = Merge(request, new { Target = new { Revision = preview.TargetRevision }, RequestedRevision = requested });
        if (await call.CreateAsync<RaftRollback>(name, spec))
            call.Say($"The rollback has {Ready(await WaitAsync(call, name, "but the rollback continues"))!.Message}.");
    }

    [GeneratedRegex(@"^(?=.{1,253}\z)[a-z0-9]+((-+|\.)[a-z0-9]+)*\z")]
    private static partial Regex ResourceName();

    private static Dictionary<string, string> ParseLimits(string text)
    {
        var pairs = text.Split(',').Select(pair => pair.Split('=', StringSplitOptions.TrimEntries)).ToList();
        return pairs.TrueForAll(pair => pair is [[_, ..], [_, ..]]) && pairs.DistinctBy(pair => pair[0]).Count() == pairs.Count
            ? pairs.ToDictionary(pair => pair[0], pair => pair[1])
            : throw new PluginException($"'{text}' is not valid for --limits; write it as in cpu=500m,memory=1Gi");
    }

    private static string NewSuffix() => RandomNumberGenerator.GetHexString(6, lowercase: true);

    private static JsonNode Merge(object first, object second) =>
        MergePatch.Apply(ResourceApi.ToJson(first), ResourceApi.ToJson(second));

    private static Finding? Ready(RaftRollbackStatus? status) => Finding.Read(status?.Conditions, ConditionTypes.Ready);

    private static async Task<RaftRollbackStatus> PreviewAsync(Invocation call, string cluster, object spec)
    {
        const string Abandoned = "in the preview, so nothing is rolled back";
        var values = call.Get(ShowValues) ? new PreviewValues() : null;
        var name = $"{cluster}-preview-{NewSuffix()}";
        await call.Api.ListAsync<RaftRollback>(); // explains a missing definition
        await call.Api.CreateAsync<RaftRollback>(ResourceApi.ToJson(new
        {
            ApiVersion = $"{RaftCluster.Group}/{RaftCluster.Version}",
            Kind = RaftRollback.KindName,
            Metadata = new { Name = name },
            Spec = Merge(spec, new { ValuesTokenHash = values?.TokenHash }),
        }));
        try
        {
            var status = await WaitAsync(call, name, Abandoned, untilStage: nameof(RollbackStage.ServingValues));
            var shown = values is not null && status.Jobs?.Active is { } job ? await values.FetchAsync(call, job.Name) : null;
            status = await WaitAsync(call, name, Abandoned);
            PrintKeys(status, shown);
            return status;
        }
        finally
        {
            await call.Api.CleanUpAsync<RaftRollback>(name);
        }
    }

    private static async Task<RaftRollbackStatus> WaitAsync(Invocation call, string name, string afterTimeout, string untilStage = "")
    {
        var deadline = DateTime.UtcNow + Patience;
        return (await call.WaitAsync<RaftRollback>(name, rollback => GetProgress(rollback.Status), afterTimeout)).Status;

        string? GetProgress(RaftRollbackStatus? status) => status?.Phase switch
        {
            BackupPhases.Failed => throw new PluginException(Ready(status)!.Message),
            BackupPhases.Completed => null,
            not null when Ready(status) is { Reason: "PodNotCreated" or "LimitsRequired" } rejection =>
                $"{rejection.Message}; waiting until that is corrected. For a pod of another size, use --limits",
            not null => status.Progress?.Stage == untilStage ? null : Ready(status)!.Message,
            _ => DateTime.UtcNow < deadline
                ? "waiting for the operator"
                : throw new PluginException("the operator does not respond; it must be running, with the chart value backups.enabled"),
        };
    }

    /// <summary>Writes to standard error, so that standard output contains only the resource.</summary>
    private static void PrintKeys(RaftRollbackStatus preview, List<PreviewedValues>? values)
    {
        if (preview is not { Keys: [_, ..] keys, Counts: { } counts })
            return;

        // The values are in the order of the keys, of which the status may lack the last ones.
        var rows = keys.Select((key, index) => (object?[])
        [
            key.Action, key.Key, key.Revision, TimeText.Format(key.Time), key.User,
            .. values?[index] is { } both ? [both.Current ?? "(absent)", both.Target ?? "(absent)"] : Array.Empty<string>(),
        ]);
        string[] valueColumns = values is null ? [] : ["VALUE", "TARGET VALUE"];
        Terminal.Table(
            ["ACTION", "KEY", "LAST REVISION", "LAST CHANGE", "USER", .. valueColumns],
            rows.OrderBy(row => (string?)row[1], StringComparer.Ordinal), Console.Error);
        var omitted = counts.Created + counts.Changed + counts.Deleted + counts.SkippedModified + counts.SkippedEndedLease - keys.Count;
        Console.Error.WriteLine(omitted > 0 ? $"... and {omitted} more\n" : "");
    }
}
