// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Settings;

namespace Raft.ServerComponents.Tests;

/// <summary>Verifies that settings accept the values that etcd accepts.</summary>
public sealed class OptionsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void An_empty_environment_variable_counts_as_unset()
    {
        var options = Read([], _ => "");

        Assert.Equal(Read([]), options, Comparer);
    }

    [Fact]
    public async Task An_empty_value_in_the_configuration_file_counts_as_unset()
    {
        var file = Path.Combine(_folder.FullName, "settings.yaml");
        await File.WriteAllLinesAsync(
            file, SettingList.All.Select(setting => $"{setting.Name}: ''"), TestContext.Current.CancellationToken);

        Assert.Equal(Read([]), Read([$"--config-file={file}"]), Comparer);
    }

    [Theory]
    [InlineData("--heartbeat-interval=100", 100)]
    [InlineData("--heartbeat-interval=0.1s", 100)]
    [InlineData("-heartbeat-interval=100ms", 100)]
    public void Heartbeat_interval_accepts_milliseconds_and_durations(string flag, int expected) =>
        Assert.Equal(expected, Read([flag]).HeartbeatInterval.TotalMilliseconds);

    [Theory]
    [InlineData("--watch-progress-notify-interval=5s", 5)]
    [InlineData("--experimental-watch-progress-notify-interval=1m5s", 65)]
    public void Watch_progress_interval_accepts_durations(string flag, int expected) =>
        Assert.Equal(expected, Read([flag]).WatchProgressNotifyInterval.TotalSeconds);

    [Theory]
    [InlineData("", 300, 300, 20)]
    [InlineData("5m", 300, 300, 300)]
    [InlineData("5s", 5, 20, 20)]
    [InlineData("0", 0, 0, 0)]
    public void A_given_keepalive_timeout_is_never_cut_short_for_an_unreachable_client(string value, int ping, int dead, int ifNeeded)
    {
        var options = Read([], name => name == "ETCD_GRPC_KEEPALIVE_TIMEOUT" ? value : null);

        Assert.Equal(ping, options.KeepAliveTimeout.TotalSeconds);
        Assert.Equal((dead, ifNeeded), (options.DeadClientTimeout.TotalSeconds, options.SilentClientTime.TotalSeconds));
    }

    [Theory]
    [InlineData("--auth-token-ttl=300", 300)]
    [InlineData("--auth-token-ttl=5m", 300)]
    public void Token_ttl_accepts_seconds_and_durations(string flag, int expected) =>
        Assert.Equal(expected, Read([flag]).AuthTokenTtl.TotalSeconds);

    [Theory]
    [InlineData("--election-timeout=2s")]
    [InlineData("--shutdown-timeout=2s")]
    [InlineData("--corrupt-check-time=0m")]
    [InlineData("--experimental-corrupt-check-time=1h")]
    [InlineData("--experimental-initial-corrupt-check=0")]
    [InlineData("--client-cert-auth=F")]
    [InlineData("--quota-backend-bytes=-5")]
    [InlineData("--log-level=fatal")]
    [InlineData("--proxy=off")]
    [InlineData("--snapshot-count=0")]
    [InlineData("--auth-token-ttl=0")]
    [InlineData("--wal-dir=")]
    [InlineData("--advertise-client-urls=http://0.0.0.0:2379")]
    [InlineData("--initial-cluster=default=http://127.0.0.1:2380")]
    [InlineData("--cipher-suites=TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305")]
    [InlineData("--listen-client-urls=http://[::1]:2379,http://localhost:2379")]
    [InlineData("--advertise-client-urls=http://localhost:80,https://localhost:443/,http://[::1]:80")]
    public void Accepts_a_valid_flag(string flag) => Read([flag]);

    [Theory]
    [InlineData("--watch-progress-notify-interval=5", "invalid duration '5'")]
    [InlineData("--wal-dir=/fast", "put --data-dir on the faster disk")]
    [InlineData("--discovery-srv=example.com", "list them in --initial-cluster")]
    [InlineData("@missing.txt", "cannot read the flags in 'missing.txt'")]
    [InlineData("--data-dir", "needs a value")]
    [InlineData("--data-dir=~/data", "only a shell")]
    [InlineData("--data-dir=$DATA/member", "only a shell")]
    [InlineData("--data-dir=/var/${NAME}", "only a shell")]
    [InlineData("--data-dir=/var/$(NAME)", "only a shell")]
    [InlineData("--data-dir=data\\", "only a shell")]
    [InlineData("--data-dir=data # of etcd", "only a shell")]
    [InlineData("--name=${HOSTNAME}", "only a shell")]
    [InlineData("--name=a\\", "only a shell")]
    [InlineData("--data-dir=data/$NAME", "only a shell")]
    [InlineData("--data-dir=data/`hostname`", "only a shell")]
    [InlineData("--data-dir=data/%H", "a template that was not filled in")]
    [InlineData("--data-dir=data/{{ name }}/member", "a template that was not filled in")]
    [InlineData("--data-dir=data\u00A0", "ends with a space")]
    [InlineData("--data-dir=data\u200B", "ends with a space")]
    [InlineData("--data-dir=data\r", "a line end from Windows")]
    [InlineData("--data-dir=donn\uFFFDes", "not valid UTF-8")]
    [InlineData("--auto-compaction-mode=periodic,revision", "expected periodic or revision")]
    [InlineData("--initial-cluster-state=1", "expected new or existing")]
    [InlineData("--tls-min-version=TLS1.1", "expected TLS1.2 or TLS1.3")]
    [InlineData("--cipher-suites=5", "unknown suite")]
    [InlineData("--shutdown-timeout=-1s", "invalid duration '-1s'")]
    [InlineData(
        "--listen-client-urls=http://no.such.host:2379",
        "invalid host 'no.such.host' in 'http://no.such.host:2379': expected an IP address or localhost")]
    [InlineData("--listen-peer-urls=http://no.such.host:2380", "--listen-peer-urls")]
    [InlineData("--listen-metrics-urls=http://no.such.host:2381", "--listen-metrics-urls")]
    [InlineData("--advertise-client-urls=http://[::1]", "expected a port")]
    [InlineData("--advertise-client-urls=http://localhost", "expected a port")]
    [InlineData("--advertise-client-urls=http://localhost:", "expected a port")]
    public void Rejects_an_invalid_flag_with_the_expected_message(string flag, string expected)
    {
        var error = new StringWriter();

        Assert.Null(OptionsReader.Read([flag], _ => null, error).Options);
        Assert.Contains(expected, error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Reads_flags_from_a_file_and_treats_an_empty_switch_as_true()
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, "# comment\r\n--data-dir \"a b\"\r\n\r\n--hold-cluster-version=\r\n");

        var options = Read([$"@{path}"]);

        File.Delete(path);
        Assert.EndsWith("a b", options.DataDirectory, StringComparison.Ordinal);
        Assert.True(options.HoldClusterVersion);
    }

    [Fact]
    public void Flags_have_the_syntax_of_Go()
    {
        var options = Read(["-name", "a", "--name=b", "--data-dir=", "--force-new-cluster", "-max-txn-ops", "0x1_00", "--"]);

        Assert.Equal(("b", "b.raft", true, 256), (options.Name, options.DataDirectory, options.ForceNewCluster, options.MaxTxnOps));
    }

    [Theory]
    [InlineData("flag", "own", "file", "flag")]
    [InlineData("", "own", "file", "own")]
    [InlineData("", "", "file", "file")]
    [InlineData("", "", "", "etcd")]
    public void The_first_source_with_a_value_applies(string flag, string own, string file, string expected)
    {
        var variables = new Dictionary<string, string> { ["RAFT_NAME"] = own, ["ETCD_NAME"] = "etcd\r", ["ETCD_CONFIG_FILE"] = Save($"name: {file}") };

        Assert.Equal(expected, Read([$"--name={flag}"], variables.GetValueOrDefault).Name);
    }

    [Theory]
    [InlineData("", "\n")]
    [InlineData("\uFEFF---\n", "  \r\n")]
    public void Reads_the_sections_lists_and_spellings_of_the_file_of_etcd(string start, string lineEnd)
    {
        var pem = Save("");
        var text = $"""
            listen-peer-urls: https://127.0.0.1:2380
            quota-backend-bytes: 8.589934592e+09
            experimental-watch-progress-notify-interval: 3000000000
            log-outputs: [stderr, member.log]
            proxy: off
            client-transport-security:
            peer-transport-security:
              cert-file: {pem}
              key-file: {pem}
              trusted-ca-file: {pem}
              client-cert-auth: yes
              allowed-cn:
              - one
              - two
            """;

        var options = Read(["--config-file", Save(start + text.ReplaceLineEndings(lineEnd))]);

        Assert.Equal((8L << 30, 3), (options.QuotaBackendBytes, options.WatchProgressNotifyInterval.TotalSeconds));
        Assert.Equal(["stderr", "member.log"], options.LogOutputs);
        Assert.Equal(["one", "two"], options.PeerTls.Allowed.CommonNames);
        Assert.Equal((true, false), (options.PeerTls.RequireClientCertificate, options.ClientTls.RequireClientCertificate));
    }

    [Theory]
    [InlineData("name: a\nnmae: b", ":2: unknown setting 'nmae'")]
    [InlineData("name: a\n\nmax-txn-ops: many", ":3: max-txn-ops: invalid number")]
    [InlineData("name: a\nsocket-options:\n\treuse-port: true", ":3: invalid YAML")]
    [InlineData("name: a\nname: b", ":2: invalid YAML")]
    [InlineData("name: a\ncors: 'b", ":2: invalid YAML")]
    [InlineData("name: a\n---\nname: b", ":3: a second YAML document")]
    [InlineData("client-transport-security:\n  client-auth: true", ":2: unknown setting")]
    public void An_error_in_the_file_names_its_line(string text, string expected) =>
        Rejects_an_invalid_flag_with_the_expected_message($"--config-file={Save(text)}", expected);

    [Fact]
    public void Empty_documents_in_the_file_are_ignored() =>
        Assert.Equal("a", Read([$"--config-file={Save("---\n---\nname: a\n---\n")}"]).Name);

    [Fact]
    public void An_existing_data_directory_opens_whatever_its_name()
    {
        var directory = _folder.CreateSubdirectory("${NAME}").FullName;

        Assert.Equal(directory, Read([$"--data-dir={directory}"]).DataDirectory);
    }

    [Fact]
    public void A_setting_without_a_meaning_here_causes_one_notice()
    {
        var options = Read(["--unsafe-no-fsync", "--max-wals", "5", "--feature-gates=InitialCorruptCheck=false,Other=true"]);

        Assert.Equal(3, options.Notices.Count);
        Assert.False(options.InitialCorruptCheck);
        Assert.Empty(Read([]).Notices);
    }

    [Fact]
    public void Warns_about_unknown_variables_except_those_of_a_Service() => Assert.Equal(
        ["RAFT_NMAE", "ETCD_DATADIR"],
        OptionsReader.FindUnknownVariables(
            ["RAFT_NMAE", "ETCD_DATADIR", "ETCD_NAME", "ETCDCTL_API", "ETCD_PORT", "ETCD_PORT_2379_TCP_ADDR", "ETCD_SERVICE_PORT_CLIENT"]));

    private string Save(string text)
    {
        var path = Path.Combine(_folder.FullName, Path.GetRandomFileName());
        File.WriteAllText(path, text);
        return path;
    }

    /// <summary>Compares options by their JSON form, because lists lack value equality.</summary>
    private static IEqualityComparer<ServerOptions> Comparer { get; } = EqualityComparer<ServerOptions>.Create(
        (left, right) => System.Text.Json.JsonSerializer.Serialize(left) == System.Text.Json.JsonSerializer.Serialize(right));

    private static ServerOptions Read(string[] arguments, Func<string, string?>? environment = null)
    {
        var error = new StringWriter();
        var (options, _) = OptionsReader.Read(arguments, environment ?? (_ => null), error);
        Assert.True(options is not null, error.ToString());
        return options;
    }
}
