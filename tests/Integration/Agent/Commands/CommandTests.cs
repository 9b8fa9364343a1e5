// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Commands;

public sealed class CommandTests
{
    [Theory]
    [InlineData("backup", "--store or RAFT_AGENT_STORE is missing")]
    [InlineData("backup --store ftp://a/b", "expected a folder, s3://BUCKET/PATH")]
    [InlineData("backup --store . --keep-last 0", "expected a whole number from 1")]
    [InlineData("backup --store . --cacert /nowhere", "/nowhere")]
    [InlineData("backup --store . --encryption-key-file /nowhere", "the key file '/nowhere' does not exist")]
    [InlineData("backup --store . --cluster a_b", "invalid --cluster")]
    [InlineData("bakup", "bakup")]
    [InlineData("backup --pasword secret", "unknown flag or word '--pasword'.")]
    [InlineData("restore --store . --to 12:00 new.db", "is ambiguous")]
    [InlineData("restore --store . --revision 5 --backup a new.db", "give only one of")]
    [InlineData("restore --store . .", "a restore overwrites nothing")]
    [InlineData("rollback --prefix /a/", "--to or --revision is missing")]
    [InlineData("list --store azure://a", "AZURE_STORAGE_ACCOUNT")]
    public async Task A_mistake_gets_one_line_with_its_cause(string arguments, string expected)
    {
        var run = await CommandRun.OfAsync([], arguments.Split(' '), AgentExitCodes.InvalidTask);

        Assert.Contains(expected, Assert.Single(run.Error.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_command_and_the_operator_restore_each_others_backups()
    {
        await using var scenario = await BackupScenario.StartAsync();
        var (variables, file) = (CommandRun.VariablesOf(scenario), Path.Combine(scenario.Cluster.Folder, "restored.db"));
        var theirs = await scenario.BackUpAsync("of-the-operator");
        await scenario.Writers.WaitForWritesAsync();
        await CommandRun.OfAsync(variables, ["list", "--max-age", "1h"], expected: 1);
        await CommandRun.OfAsync(variables, ["backup", "--keep-last", "1"]);
        var ours = (await CommandRun.OfAsync(variables, ["backup", "--keep-last", "1", "-o", "json"])).Json;

        var listed = (await CommandRun.OfAsync(variables, ["list", "--max-age", "1h", "-o", "json"])).Json["clusters"]![0]!["backups"]!;
        Assert.Equal([(string)ours["id"]!, "of-the-operator"], listed.AsArray().Select(static backup => (string)backup!["id"]!));
        Assert.Equal((long)ours["backup"]!["revision"]!, (await scenario.RestoreAsync(BackupScenario.Newest())).Revision);

        await CommandRun.OfAsync(variables, ["restore", "--backup", "of-the-operator", file]);
        await using var restored = await RestoreClusterAsync(file, size: 3);
        var channel = restored.GetChannel(restored.Members[2]);
        await scenario.Writers.AssertContainedAsync(channel, theirs.Revision);
        var put = await new KV.KVClient(channel).PutAsync(new() { Key = ByteString.CopyFromUtf8("next") });
        RevisionAssert.HasJumped(put.Header.Revision);
    }

    [Fact]
    public async Task A_rollback_logs_in_with_a_password_skips_a_dead_member_and_needs_a_confirmation()
    {
        await using var scenario = await BackupScenario.StartAsync(options: "--bcrypt-cost=4");
        await scenario.Writers.StopAsync();
        var (variables, key) = (CommandRun.VariablesOf(scenario), ByteString.CopyFromUtf8("/app/a"));
        var revision = (await scenario.PutAsync("/app/a")).Header.Revision;
        await CommandRun.OfAsync(variables, ["backup"]);
        await scenario.Keys.CompactAsync(new() { Revision = (await scenario.Keys.DeleteRangeAsync(new() { Key = key })).Header.Revision });
        var auth = new Auth.AuthClient(scenario.Channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "secret" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        string[] rollback = ["rollback", "--prefix", "/app/", "--revision", $"{revision}"];

        Assert.Matches("needs the root role", (await CommandRun.OfAsync(variables, rollback, expected: 75)).Error);
        (variables["ETCDCTL_USER"], variables["ETCDCTL_PASSWORD"]) = ("root", "secret");
        variables["ETCDCTL_ENDPOINTS"] = $"127.0.0.1:{FreePort.Take()},{scenario.Cluster.Endpoints},";
        Assert.Matches("Create +/app/a", (await CommandRun.OfAsync(variables, [.. rollback, "--dry-run"])).Output);
        Assert.Contains("created 1,", (await CommandRun.OfAsync(variables, [.. rollback, "--yes"])).Output, StringComparison.Ordinal);
        Assert.Contains("nothing to write", (await CommandRun.OfAsync(variables, rollback)).Output, StringComparison.Ordinal);
        await CommandRun.OfAsync(variables, ["backup"]);
    }

    [Fact]
    public async Task A_machine_that_lacks_the_key_writes_nothing_into_an_encrypted_store()
    {
        await using var scenario = await BackupScenario.StartAsync();
        var variables = CommandRun.VariablesOf(scenario);
        await CommandRun.OfAsync(variables, ["backup", "--encryption-key-file", scenario.Bucket.CreateKeyFile()]);
        var before = await scenario.ListAsync("");

        string[][] commands = [["backup"], ["archive"], ["archive", "--encryption-key-file", scenario.Bucket.CreateKeyFile()]];
        foreach (var command in commands)
            Assert.Matches("--previous-key-files. Nothing was written", (await CommandRun.OfAsync(variables, command, expected: 75)).Error);

        Assert.Equal(before, await scenario.ListAsync(""));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task An_archiver_continues_with_the_cluster_that_replaces_its_own()
    {
        await using var scenario = await BackupScenario.StartAsync();
        var (variables, member) = (CommandRun.VariablesOf(scenario), scenario.Cluster.Members[0]);
        await using var archiver = ChildProcess.Start(AgentProcess.ProgramPath, ["archive", "--max-delay", "1s"], variables);
        await Until.TrueAsync("the archiver has a backup", () => archiver.Output.Contains("can be restored"));

        await member.Process!.KillAsync();
        Directory.Delete(member.DataDirectory, recursive: true);
        scenario.Cluster.Start(member, "new", "--initial-cluster-token=second");

        await Until.TrueAsync("both clusters have a backup", async () =>
            (await CommandRun.OfAsync(variables, ["list", "-o", "json"])).Json["clusters"]!.AsArray().Count == 2);
        Assert.Equal(0, await archiver.TerminateAsync());
    }

    [Fact]
    public async Task Retention_keeps_a_held_backup_and_the_log_after_a_hold()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var archiver = scenario.StartArchiver();
        var old = await scenario.BackUpAsync("old");
        using var repository = scenario.OpenRepository();
        BackupHold[] holds = [new(new(scenario.Location, "old"), (ulong)old.LogIndex), new(new(scenario.Location, "uploading"), 1)];
        foreach (var hold in holds)
            await repository.Store.PutAsync(hold.Name, ReadOnlyMemory<byte>.Empty, default);
        await scenario.WaitUntilArchivedAsync(archiver);
        await scenario.Writers.WaitForWritesAsync();
        await scenario.BackUpAsync("new");

        var held = (await scenario.SucceedAsync(scenario.Retention(new(Last: 1)))).Retention!;
        Array.ForEach(holds, hold => File.SetLastWriteTimeUtc(scenario.GetPath(hold.Name), DateTime.UtcNow.AddDays(-2)));
        var expired = (await scenario.SucceedAsync(scenario.Retention(new(Last: 1)))).Retention!;

        Assert.Equal((0, 0), (held.DeletedBackups, held.DeletedSegments));
        Assert.Equal((1, true), (expired.DeletedBackups, expired.DeletedSegments > 0));
        Assert.All(await scenario.ListAsync("full/"), name => Assert.Contains("/new/", name, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restore_fails_clearly_and_leaves_no_file_if_its_backup_disappears()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.BackUpAsync("old");
        await scenario.BackUpAsync("new");
        var folder = Directory.CreateDirectory(Path.Combine(scenario.Cluster.Folder, "output"));
        var task = new RestoreTask(scenario.Store, BackupScenario.Newest(), new([]), 0, 0, 0) { SnapshotFile = $"{folder.FullName}/a.db" };
        var runner = new TaskRunner(new Deleter(scenario.GetPath($"{scenario.Location}/full/new")));

        var failure = (await runner.RunAsync(task, TestContext.Current.CancellationToken)).Failure;

        Assert.Contains("full/new was deleted during the restore", failure?.Message, StringComparison.Ordinal);
        Assert.Empty(folder.GetFileSystemInfos());
    }

    internal static async Task<LocalCluster> RestoreClusterAsync(string file, int size)
    {
        var cluster = new LocalCluster(ServerProgram.Raft, size);
        foreach (var member in cluster.Members)
        {
            await using var restore = ChildProcess.Start(ServerProgram.Raft.Path, [
                "snapshot", "restore", file, $"--name={member.Name}", $"--data-dir={member.DataDirectory}",
                $"--initial-advertise-peer-urls={member.PeerUrl}",
                $"--initial-cluster={string.Join(',', cluster.Members.Select(static other => $"{other.Name}={other.PeerUrl}"))}",
            ]);
            Assert.True(await restore.WaitForExitAsync() == 0, restore.Output);
        }

        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        return cluster;
    }

    /// <summary>Deletes a folder at the moment at which a restore has selected its backup.</summary>
    private sealed class Deleter(string folder) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (formatter(state, exception).StartsWith("Restoring", StringComparison.Ordinal))
                Directory.Delete(folder, recursive: true);
        }
    }
}
