// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.Agent.Histories;
using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Commands;
using Raft.Client.Settings;
using Raft.Protocol.V1;

namespace Raft.Agent.Commands;

/// <summary>One run of a command: its flags and variables, and the way to run its tasks. Mistakes throw FormatException.</summary>
internal sealed class CommandContext(ParseResult parsed, Func<string, string?> environment, CommandOutput terminal, CancellationToken stop)
{
    /// <summary>Marks the backups and the log that the commands have written. No schedule of the operator can have this name.</summary>
    public const string Schedule = "raft-agent:command";

    public const string VariablePrefix = "RAFT_AGENT_";

    private const string DefaultNamespace = "default", DefaultName = "raft";

    private static readonly VariableOption Cluster =
        Setting("cluster", "The cluster's folder in the store, as list prints it: NAME, GROUP/NAME or GROUP/NAME/ID.");

    private static readonly VariableOption Scratch = Setting("scratch-dir", "Holds a copy of the data for a while. Default: /var/tmp.");

    private static readonly Option<string> Format =
        new Option<string>("--output", "-o", "--write-out", "-w") { Description = "The format of the result.", Recursive = true }
            .AcceptOnlyFromAmong("simple", "table", "json");

    public static IEnumerable<Option> Flags => [Cluster, Scratch, Format];

    public CommandOutput Output => terminal;

    public CancellationToken Stop => stop;

    public bool WritesJson => Get(Format) == "json";

    public StoreSettings Store => field ??= StoreFlags.Read(this) ?? throw new FormatException("--store or RAFT_AGENT_STORE is missing");

    public ConnectionFlags Connection => field ??= ConnectionFlags.Read(parsed, environment);

    public MemberAccess Members => ToAccess(Connection);

    /// <summary>The components of <c>--cluster</c>: the namespace, the name and the ID. Those that it omits are null.</summary>
    private (string? Namespace, string? Name, string? Id) Selection => GetSetting(Cluster)?.Trim('/').Split('/') switch
    {
        null => default,
        { Length: <= 3 } parts when parts.All(ObjectNames.IsComponent) =>
            parts is [var name] ? (null, name, null) : (parts[0], parts[1], parts.ElementAtOrDefault(2)),
        _ => throw new FormatException(
            $"invalid --cluster '{GetSetting(Cluster)}': expected up to three names of letters, digits, . and -"),
    };

    /// <summary>Creates a flag for all commands that a variable can replace.</summary>
    public static VariableOption Setting(string name, string description) => new(name, VariablePrefix, description);

    public static MemberAccess ToAccess(ConnectionFlags flags) =>
        new([.. flags.Urls.Select(static url => new AgentEndpoint(url.Authority, url.AbsoluteUri))])
        {
            Credentials = new(flags.Certificates.AuthorityFile, flags.Certificates.CertificateFile, flags.Certificates.KeyFile, flags.User)
            {
                IsLoginTrimmed = flags.IsLoginTrimmed,
            },
        };

    public ConnectionFlags Get(ConnectionOptions flags) => flags.Read(parsed, environment);

    public T? Get<T>(Option<T> flag) => parsed.GetValue(flag);

    public T? Get<T>(Argument<T> argument) => parsed.GetValue(argument);

    /// <summary>Returns the command as it can be pasted into a shell, without a login and without some flags that have a value.</summary>
    public string Repeat(string[] without)
    {
        var words = parsed.Tokens.Select(static token => token.Value).ToList();
        while (words.FindIndex(word => word is "--user" or "--password" || without.Contains(word)) is >= 0 and var flag)
            words.RemoveRange(flag, Math.Min(2, words.Count - flag));
        return string.Join(' ', words.Select(ShellWord.Quote).Prepend("raft-agent"));
    }

    public string? GetSetting(VariableOption flag) => Get(flag) is [_, ..] text ? text : Variable(flag.Variable);

    /// <summary>Whether the flag or its variable is given, but neither has a value.</summary>
    public bool IsEmpty(VariableOption flag) =>
        GetSetting(flag) is null && (Get(flag) ?? Variables.FindExact(environment, flag.Variable)) is not null;

    /// <summary>Returns null for an empty variable too.</summary>
    public string? Variable(string name) => Variables.Read(environment, name);

    /// <summary>The temporary directory often is in memory, and too small for a store.</summary>
    public string GetScratchParent() =>
        GetSetting(Scratch) ?? Variable("TMPDIR") ?? (Directory.Exists("/var/tmp") ? "/var/tmp" : Path.GetTempPath());

    public ScratchFolder CreateScratch() => new(GetScratchParent());

    public BackupRepository OpenStore() => new TaskRunner(terminal).Open(Store);

    /// <summary>Runs a task, and shows its progress.</summary>
    /// <param name="activity">Such as "verifying".</param>
    public Task<AgentResult> RunAsync(string activity, AgentTask task)
    {
        var transfer = "";
        var runner = new TaskRunner(terminal)
        {
            OnTransfer = (bytes, total) => transfer = $": {100 * bytes / Math.Max(1, total)}% of {TenantTables.Bytes(total)}",
        };
        return terminal.ShowProgressAsync(Task.Run(() => runner.DispatchAsync(task, stop)), () => runner.Status switch
        {
            { Restore.Entries: > 0 and var entries } => $"{activity}: {entries} log entries",
            { Rollback: { Stage: not RollbackStage.Restoring } report } => $"{activity}: {report.Done} keys",
            _ => activity + transfer,
        });
    }

    public void Print<T>(T json, string text)
    {
        if (WritesJson)
            terminal.WriteJson(json);
        else
            terminal.Write(text);
    }

    /// <summary>Asks the running cluster for its position, and returns the folder of the first history with its ID.</summary>
    public async Task<(ClusterLocation Cluster, PositionResponse Position)> ReadPositionAsync()
    {
        var (group, name, id) = Selection;
        using var members = Members.OpenAll();
        var position = await members.CallAsync(
            member => new Archive.ArchiveClient(member).PositionAsync(new(), ClusterClient.Options.WithCancellationToken(stop)));
        var cluster = new ClusterLocation(group ?? DefaultNamespace, name ?? DefaultName, $"{position.ClusterId:x}");
        return id is null || id.Split('.')[0] == cluster.ClusterId
            ? (cluster, position)
            : throw new FormatException($"--cluster names the ID {id}, but the members have the ID {cluster.ClusterId}");
    }

    /// <inheritdoc cref="HistoryFolder"/>
    public Task<ClusterLocation> FindHistoryAsync(BackupRepository repository, ClusterLocation first) =>
        HistoryFolder.FindAsync(repository, Members, first, terminal, stop);

    /// <summary>Returns the clusters with backups in the store that <c>--cluster</c> permits, the most recent first.</summary>
    public async Task<List<StoredCluster>> FindClustersAsync(BackupRepository repository)
    {
        var (group, name, id) = Selection;
        var stored = await StoreInventory.ListAsync(repository, group is null ? "" : ObjectNames.GetPrefix(group, name!), stop);
        return stored.FindAll(one => (name is null || one.Cluster.Name == name) && (id is null || one.Cluster.ClusterId == id));
    }

    /// <summary>Selects the name to restore. Unless <c>--cluster</c> has an ID, the restore chooses between its histories.</summary>
    public async Task<RestoreOrigin.NewestBackup> SelectOriginAsync(BackupRepository repository, RecoveryPoint target)
    {
        var found = (await FindClustersAsync(repository)).ConvertAll(static one => one.Cluster);
        var hasOneName = found.DistinctBy(static one => (one.Namespace, one.Name)).Count() == 1;
        var cluster = hasOneName ? found[0] : RequireOne(repository, found, backupId: null);
        return new(target, cluster.Namespace, cluster.Name, Selection.Id);
    }

    /// <summary>Selects the only cluster. The most recent of several could have been started empty by mistake.</summary>
    public async Task<ClusterLocation> SelectClusterAsync(BackupRepository repository, string? backupId)
    {
        var found = (await FindClustersAsync(repository)).ConvertAll(static one => one.Cluster);
        if (backupId is not null)
        {
            found = await found.ToAsyncEnumerable().Where(async (cluster, token) =>
                await new BackupFolder(repository, new(cluster, backupId)).FindManifestAsync(token) is not null).ToListAsync(stop);
        }

        return RequireOne(repository, found, backupId);
    }

    public string DescribeSelection(BackupRepository repository) =>
        repository.Store.GetUri("") + (GetSetting(Cluster) is { } cluster ? $" with --cluster {cluster}" : "");

    /// <summary>
    /// Refuses to write where another machine has used a key that this one lacks. It would otherwise store the data without encryption,
    /// or replace the head of the log with one that the others cannot read.
    /// </summary>
    public async Task RequireKeysAsync(BackupRepository repository, ClusterLocation cluster)
    {
        // A restored cluster has no objects yet, but its predecessors show whether it should be encrypted.
        var others = repository.IsEncrypted
            ? []
            : await StoreInventory.ListAsync(repository, ObjectNames.GetPrefix(cluster.Namespace, cluster.Name), stop);
        foreach (var one in others.Select(static stored => stored.Cluster).Append(cluster).Distinct())
        {
            var catalog = await BackupCatalog.ReadAsync(repository, one, previous: null, stop);
            var archive = await LogArchive.ReadAsync(repository, one, stop);
            if (catalog.Unreadable.Select(static backup => backup.Failure).Append(archive.Newest?.HeadFailure)
                .FirstOrDefault(static failure => failure?.Reason == AgentFailureReason.KeyMissing) is { } missing)
            {
                throw new AgentException(
                    missing.Reason,
                    $"{missing.Message.TrimEnd('.')}. Nothing was written. If that key is lost, use another --cluster name.");
            }
        }
    }

    private ClusterLocation RequireOne(BackupRepository repository, List<ClusterLocation> found, string? backupId) => found switch
    {
        [var only] => only,
        [] => throw new AgentException(
            AgentFailureReason.BackupMissing,
            $"{DescribeSelection(repository)} has no backup{(backupId is null ? "" : $" {backupId}")}. Check --store and --cluster, "
            + "and see 'raft-agent list'."),
        _ => throw new AgentException(
            AgentFailureReason.InvalidTask,
            $"The store has backups of several clusters, the most recent first: {string.Join(", ", found)}. Compare them with "
            + "'raft-agent list', and select one with --cluster."),
    };
}
