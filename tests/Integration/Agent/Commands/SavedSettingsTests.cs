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
    [InlineData("RAFT_AGENT_ENCRYPTION_KEYFILE", "RAFT_AGENT_ENCRYPTION_KEY_FILE")]
    [InlineData("RAFT_AGENT_ENCRIPTOIN_KEY_FILE", "RAFT_AGENT_ENCRYPTION_KEY_FILE")]
    [InlineData("RAFT_AGENT_ENCRYPTION_KEY", "RAFT_AGENT_ENCRYPTION_KEY_FILE")]
    [InlineData("raft_agent_encryption_key_file", "RAFT_AGENT_ENCRYPTION_KEY_FILE")]
    [InlineData("RAFT_ENCRYPTION_KEY_FILE", "RAFT_AGENT_ENCRYPTION_KEY_FILE")]
    [InlineData("RAFT_AGENT_PREVIOUS_KEY_FILE", "RAFT_AGENT_PREVIOUS_KEY_FILES")]
    [InlineData("RAFT_AGENT_KEY", "RAFT_AGENT_ENCRYPTION_KEY_FILE")]
    [InlineData("RAFT_AGENT_KEY_FILE", "RAFT_AGENT_ENCRYPTION_KEY_FILE")]
    [InlineData("RAFT_AGENT_KEEP_MONTHS", "RAFT_AGENT_KEEP_MONTHLY")]
    [InlineData("RAFT_AGENT_KEPP_LAST", "RAFT_AGENT_KEEP_LAST")]
    [InlineData("RAFT_AGENT_RETENTION_DAYS", "RAFT_AGENT_")]
    public async Task A_misspelled_key_or_retention_stops_the_commands_that_write(string name, string nearest)
    {
        Dictionary<string, string> variables = new() { ["RAFT_AGENT_STORE"] = _folder.FullName, [name] = "1" };
        var warning = $"unknown variable {name}; the nearest name is {nearest}";

        foreach (var command in new[] { "backup", "archive", "verify", "rollback --prefix /a --revision 1" })
        {
            var run = await CommandRun.OfAsync(variables, command.Split(' '), AgentExitCodes.InvalidTask);
            Assert.Matches($"{warning}.*\nerror: nothing was written or deleted", run.Error);
        }

        Assert.Contains(warning, (await CommandRun.OfAsync(variables, ["list"])).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RAFT_AGENT_STROE", "RAFT_AGENT_STORE")]
    [InlineData("RAFT_AGENT_ENDPOINTS", "ETCDCTL_ENDPOINTS")]
    [InlineData("RAFT_AGENT_SOURCE_KEY_FILE", "RAFT_AGENT_SOURCE_KEY")]
    public async Task Another_unknown_variable_gets_only_a_warning(string name, string nearest)
    {
        var run = await CommandRun.OfAsync(new() { [name] = "1" }, ["backup"], AgentExitCodes.InvalidTask);

        Assert.Matches($"{name}; the nearest name is {nearest}\\.\nerror: --store or RAFT_AGENT_STORE is missing", run.Error);
    }

    [Fact]
    public async Task A_key_file_of_two_quotes_does_not_turn_the_encryption_off()
    {
        var run = await CommandRun.OfAsync(new() { ["RAFT_AGENT_ENCRYPTION_KEY_FILE"] = "\"\"" }, ["backup"], AgentExitCodes.InvalidTask);

        Assert.Contains("has only quotes", run.Error, StringComparison.Ordinal);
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
    public async Task A_login_loses_only_a_final_carriage_return()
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
        (string, string)[] accepted = [("root\r", "secret\r"), ("root:secret\r", "\r"), ("odd", "'secret' \r\r"), ("quoted", "'secret'\r")];
        foreach (var (user, password) in accepted)
            await LogInAsync(user, password, 0);

        (string, string)[] stray = [("\"root\"", "secret"), ("root", "\"secret\""), ("'root:secret'\r", ""), ("root", "secret\n")];
        foreach (var (user, password) in stray)
            Assert.Contains("count as part of it", (await LogInAsync(user, password, 75)).Error, StringComparison.Ordinal);

        Assert.DoesNotContain("count as part of it", (await LogInAsync("root\r", "wrong\r", 75)).Error, StringComparison.Ordinal);

        Task<CommandRun> LogInAsync(string user, string password, int code)
        {
            variables["ETCDCTL_USER"] = user;
            variables["ETCDCTL_PASSWORD"] = password;
            return CommandRun.OfAsync(variables, ["rollback", "--prefix", "/app/", "--revision", $"{revision}", "--dry-run"], code);
        }
    }

    [Fact]
    public void The_secret_of_a_store_loses_a_carriage_return_only_with_the_other_variables()
    {
        Dictionary<string, string> variables = new() { ["AWS_SECRET_ACCESS_KEY"] = "'secret'\r", ["AWS_PROFILE"] = "'a'" };
        Assert.Equal([("AWS_PROFILE", "a")], ProviderVariables.FindRepairs(variables));

        variables["AWS_PROFILE"] = "\r";
        Assert.Equal([("AWS_SECRET_ACCESS_KEY", "'secret'"), ("AWS_PROFILE", null)], ProviderVariables.FindRepairs(variables));
        Assert.Equal(["AWS_SECRET_ACCESS_KEY"], ProviderVariables.FindQuotedCredentials(variables));
    }
}
