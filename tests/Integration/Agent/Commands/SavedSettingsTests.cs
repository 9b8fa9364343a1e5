// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Commands;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Commands;

/// <summary>Variables as they arrive from files that people have written.</summary>
public sealed class SavedSettingsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-settings-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("RAFT_AGENT_ENCRYPTION_KEYFILE")]
    [InlineData("\uFEFFRAFT_AGENT_ENCRIPTOIN_KEY_FILE")]
    [InlineData("RAFT_AGENT_ENCRYPTION_KEY")]
    [InlineData("raft_agent_encryption_key_file")]
    [InlineData("RAFT_ENCRYPTION_KEY_FILE")]
    [InlineData("RAFT_ENCRYPTION_KEY")]
    [InlineData("RATF_AGENT_ENCRYPTION_KEY_FILE")]
    [InlineData("RAFT_AGNET_KEEP_LAST")]
    [InlineData("RAFT_AGENT_PREVIOUS_KEY_FILE")]
    [InlineData("RAFT_AGENT_KEY")]
    [InlineData("RAFT_AGENT_KEY_FILE")]
    [InlineData("RAFT_AGENT_KEEP_MONTHS")]
    [InlineData("RAFT_AGENT_KEPP_LAST")]
    [InlineData("RAFT_AGENT_RETENTION_DAYS")]
    [InlineData("RAFT_AGENT_STROE")]
    [InlineData("RAFT_AGENT_ENDPOINTS")]
    [InlineData("RAFT_AGENT_SOURCE_KEY_FILE")]
    public async Task An_unknown_variable_stops_the_commands_that_change_data(string name)
    {
        Dictionary<string, string> variables = new() { ["RAFT_AGENT_STORE"] = _folder.FullName, ["ETCDCTL_ENDPOINTS"] = ":", [name] = "1" };
        var mistake = $"unknown variable {name.TrimStart('\uFEFF')}; correct its name";

        foreach (var command in new[] { "backup", "archive", "verify", "rollback --prefix /a --revision 1" })
        {
            var run = await CommandRun.OfAsync(variables, command.Split(' '), AgentExitCodes.InvalidTask);
            Assert.StartsWith($"error: nothing was written or deleted: {mistake}", run.Error, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("list", "--store or RAFT_AGENT_STORE is missing")]
    [InlineData("restore file", "--store or RAFT_AGENT_STORE is missing")]
    [InlineData("rollback --prefix /a --revision 1 --dry-run --endpoints :", "invalid endpoint")]
    [InlineData("promote --force --endpoints :", "invalid endpoint")]
    [InlineData("follow --source-endpoints :", "invalid endpoint")]
    public async Task The_other_commands_warn_of_an_unknown_variable_and_continue(string command, string next)
    {
        var run = await CommandRun.OfAsync(new() { ["RAFT_AGENT_STROE"] = "1" }, command.Split(' '), AgentExitCodes.InvalidTask);

        Assert.Matches($"^warning: unknown variable RAFT_AGENT_STROE.*\nerror: {next}", run.Error);
    }

    [Fact]
    public async Task A_folder_with_the_quotes_of_a_variable_in_its_name_stops_a_backup()
    {
        // A path that begins with a quote is relative to the working directory.
        var store = Directory.CreateDirectory($"'{Path.GetRandomFileName()}'");
        try
        {
            var run = await CommandRun.OfAsync(new() { ["RAFT_AGENT_STORE"] = store.Name }, ["backup"], AgentExitCodes.InvalidTask);

            Assert.Contains($"{store.FullName} exists", run.Error, StringComparison.Ordinal);
        }
        finally
        {
            store.Delete();
        }
    }

    [Fact]
    public async Task A_key_file_of_two_quotes_does_not_turn_the_encryption_off()
    {
        var run = await CommandRun.OfAsync(new() { ["RAFT_AGENT_ENCRYPTION_KEY_FILE"] = "\"\"" }, ["backup"], AgentExitCodes.InvalidTask);

        Assert.Contains("has only quotes", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData(null, "")]
    [InlineData(null, " \r")]
    [InlineData("", "")]
    public async Task An_empty_key_file_setting_stops_the_commands_that_write_backups_and_the_others_warn(string? flag, string? variable)
    {
        Dictionary<string, string> variables = new() { ["RAFT_AGENT_STORE"] = _folder.FullName, ["ETCDCTL_ENDPOINTS"] = ":" };
        if (variable is not null)
            variables["RAFT_AGENT_ENCRYPTION_KEY_FILE"] = variable;
        string[] flags = flag is null ? [] : ["--encryption-key-file", flag];

        foreach (var command in new[] { "backup", "archive" })
        {
            var run = await CommandRun.OfAsync(variables, [command, .. flags], AgentExitCodes.InvalidTask);
            Assert.StartsWith("error: nothing was written or deleted: --encryption-key-file or", run.Error, StringComparison.Ordinal);
        }

        Assert.Matches("^warning: .* is empty", (await CommandRun.OfAsync(variables, ["list", .. flags])).Error);
    }

    [Fact]
    public async Task Other_empty_settings_mean_that_they_are_unset()
    {
        var key = Path.Combine(_folder.FullName, "key");
        await File.WriteAllBytesAsync(key, new byte[32]);
        Dictionary<string, string> variables = new() { ["RAFT_AGENT_ENCRYPTION_KEY_FILE"] = key, ["RAFT_AGENT_KEEP_LAST"] = "" };

        var run = await CommandRun.OfAsync(
            variables, ["list", "--store", _folder.FullName, "--encryption-key-file", "", "--previous-key-files", ""]);

        Assert.Empty(run.Error);
    }

    [Fact]
    public async Task Variables_of_Services_the_operator_and_other_commands_cause_no_warning()
    {
        string[] names =
        [
            "SERVICE_HOST", "SERVICE_PORT", "SERVICE_PORT_HTTP", "PORT", "PORT_80_TCP", "PORT_80_TCP_ADDR", "RETENTION_SERVICE_HOST",
            "TASK", "NAMESPACE", "HOME_NAMESPACE", "KEEP_LAST", "MAX_DELAY", "SOURCE_PASSWORD", "PEER_URLS",
        ];
        var variables = names.Select(static name => $"RAFT_AGENT_{name}").Append("RAFT_KEY_FILE")
            .ToDictionary(static name => name, static _ => "1");

        Assert.Empty((await CommandRun.OfAsync(variables, ["list", "--store", _folder.FullName])).Error);
    }

    [Fact]
    public async Task A_login_loses_only_a_byte_order_mark_and_a_final_carriage_return()
    {
        await using var scenario = await BackupScenario.StartAsync(options: "--bcrypt-cost=4");
        await scenario.Writers.StopAsync();
        var revision = (await scenario.PutAsync("/app/a")).Header.Revision;
        var auth = new Auth.AuthClient(scenario.Channel);
        foreach (var (name, password) in new[] { ("root", "secret"), ("odd", "'secret' \r"), ("quoted", "'secret'") })
        {
            await auth.UserAddAsync(new() { Name = name, Password = password });
            await auth.UserGrantRoleAsync(new() { User = name, Role = "root" });
        }

        await auth.AuthEnableAsync(new());
        var variables = CommandRun.VariablesOf(scenario)
            .ToDictionary(static pair => $"\uFEFF{pair.Key}", static pair => $"\"{pair.Value}\"\r");
        (string, string)[] accepted =
            [("root\r", "secret\r"), ("root:secret\r", "\r"), ("odd", "'secret' \r\r"), ("quoted", "\uFEFF'secret'\r")];
        foreach (var (user, password) in accepted)
            await LogInAsync(user, password, 0);

        (string, string)[] stray = [("\"root\"", "secret"), ("root", "\"secret\""), ("'root:secret'\r", ""), ("root", "secret\n")];
        foreach (var (user, password) in stray)
            Assert.Contains("count as part of it", (await LogInAsync(user, password, 75)).Error, StringComparison.Ordinal);

        Assert.Contains("a carriage return or a byte order mark was removed", (await LogInAsync("root\r", "wrong\r", 75)).Error);
        Assert.DoesNotMatch("was removed|count as part of it", (await LogInAsync("root", "wrong", 75)).Error);

        Task<CommandRun> LogInAsync(string user, string password, int code)
        {
            variables["ETCDCTL_USER"] = user;
            variables["ETCDCTL_PASSWORD"] = password;
            return CommandRun.OfAsync(variables, ["rollback", "--prefix", "/app/", "--revision", $"{revision}", "--dry-run"], code);
        }
    }

    [Fact]
    public void The_variables_of_a_store_lose_a_carriage_return_and_keep_their_quotes()
    {
        Dictionary<string, string> variables =
            new() { ["\uFEFFAWS_ACCESS_KEY_ID"] = "a\r", ["AWS_SECRET_ACCESS_KEY"] = "'b'\r", ["AWS_PROFILE"] = "\r", ["OTHER"] = "'c'\r" };

        var repairs = ProviderVariables.FindRepairs(variables);

        Assert.Equal([("AWS_ACCESS_KEY_ID", "a"), ("AWS_SECRET_ACCESS_KEY", "'b'"), ("AWS_PROFILE", null)], repairs);
        Assert.Equal(["AWS_SECRET_ACCESS_KEY"], ProviderVariables.FindQuoted(variables));
    }
}
