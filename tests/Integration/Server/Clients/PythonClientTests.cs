// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Server.Tests.Clients;

/// <summary>
/// Verifies that the server works with gRPC's C core, which underlies the C++, Python, Ruby and PHP clients. Requires the python3-grpcio
/// Debian package.
/// </summary>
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
}
