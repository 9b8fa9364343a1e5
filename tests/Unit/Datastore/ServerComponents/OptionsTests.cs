// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Options;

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
    [InlineData("--listen-client-urls=http://[::1]:2379,http://localhost:2379")]
    [InlineData("--advertise-client-urls=http://localhost:80,https://localhost:443/,http://[::1]:80")]
    public void Accepts_a_valid_flag(string flag) => Read([flag]);

    [Theory]
    [InlineData("--watch-progress-notify-interval=5", "invalid duration '5'")]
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
