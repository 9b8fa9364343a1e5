// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Server.Tests.Clients;

/// <summary>
/// Verifies that the server works with gRPC's C core, which underlies the C++, Python, Ruby and PHP clients. Requires the python3-grpcio
/// Debian package.
/// </summary>
[Trait("Needs", "programs")]
public sealed class PythonClientTests : IDisposable
{
    private readonly TlsFolder _tls = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _tls.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reads_and_writes_with_several_endpoints_in_one_target(bool isTls)
    {
        await using var cluster = await _tls.StartAsync(3, isTls);
        var target = "ipv4:" + string.Join(',', cluster.Members.Select(member => new Uri(member.ClientUrl).Authority));
        string[] trust = isTls ? [_tls.AuthorityFile] : [];
        var script = Path.Combine(AppContext.BaseDirectory, "Clients", "python_client.py");
        using var process = Process.Start(new ProcessStartInfo("/usr/bin/python3", [script, target, "greeting", "hello", .. trust])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var error = process.StandardError.ReadToEndAsync(Stop);

        Assert.Equal("hello", await process.StandardOutput.ReadToEndAsync(Stop) + await error);
    }

    /// <summary>Runs the client's own test, which <c>python-etcd3.sh</c> has unpacked.</summary>
    [Fact]
    public async Task Python_etcd3_passes_its_snapshot_test()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        await Etcdctl.RunAsync(cluster.Endpoints, "put", "key", "value");
        var home = ToolCache.GetPath("python-etcd3", "tests/Integration/Server/Clients/python-etcd3.sh");
        await using var pytest = ChildProcess.Start(
            "env",
            [
                $"--chdir={cluster.Folder}", $"PYTHONPATH={home}/usr/lib/python3/dist-packages",
                $"PYTHON_ETCD_HTTP_URL={cluster.Endpoints}",
                "/usr/bin/python3", "-m", "pytest", "-p", "no:cacheprovider", $"{home}/tests/test_etcd3.py::TestEtcd3::test_snapshot",
            ]);

        Assert.True(await pytest.WaitForExitAsync() == 0 && pytest.Output.Contains("1 passed", StringComparison.Ordinal), pytest.Output);
    }
}
