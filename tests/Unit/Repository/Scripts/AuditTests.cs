// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Raft.Scripts.Tests;

/// <summary>Restores a small project with the real SDK and the repository's settings, while a local source reports an advisory.</summary>
[Trait("Starts", "processes")]
public sealed class AuditTests : IDisposable
{
    private readonly SimulatedMachine _machine = new();
    private readonly TcpListener _source = new(IPAddress.Loopback, 0);

    private string Url => $"http://{_source.LocalEndpoint}";

    public void Dispose()
    {
        _source.Dispose();
        _machine.Dispose();
    }

    [Fact]
    public async Task An_advisory_fails_the_audit_but_no_other_restore()
    {
        _source.Start();
        _ = ServeAsync();
        CreateSolution();

        var audit = await RunAsync("make audit");
        var restore = await RunAsync("dotnet restore Raft.sln");

        Assert.NotEqual(0, audit.ExitCode);
        Assert.Contains("error NU1901", audit.Output);
        Assert.True(restore.ExitCode == 0, restore.Output);
    }

    /// <summary>The package is one that this test project uses, so it needs no download.</summary>
    private void CreateSolution()
    {
        foreach (var file in (string[])["Directory.Build.props", "Directory.Packages.props", "Makefile", "global.json"])
            _machine.CopyIntoRepository(file);
        File.WriteAllText(_machine.PathOf("repository/Sample.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk"><ItemGroup><PackageReference Include="CsCheck" /></ItemGroup></Project>
            """);
        File.WriteAllText(_machine.PathOf("repository/Raft.sln"), """
            Microsoft Visual Studio Solution File, Format Version 12.00
            Project("{FAE04EC0-301F-11D3-BF4B-00C04F79EFBC}") = "Sample", "Sample.csproj", "{00000000-0000-0000-0000-000000000001}"
            EndProject
            Global
              GlobalSection(SolutionConfigurationPlatforms) = preSolution
                Debug|Any CPU = Debug|Any CPU
              EndGlobalSection
              GlobalSection(ProjectConfigurationPlatforms) = postSolution
                {00000000-0000-0000-0000-000000000001}.Debug|Any CPU.ActiveCfg = Debug|Any CPU
                {00000000-0000-0000-0000-000000000001}.Debug|Any CPU.Build.0 = Debug|Any CPU
              EndGlobalSection
            EndGlobal
            """);
        File.WriteAllText(_machine.PathOf("repository/NuGet.Config"), $"""
            <configuration>
              <packageSources><clear /></packageSources>
              <auditSources><clear /><add key="local" value="{Url}/index.json" allowInsecureConnections="true" /></auditSources>
            </configuration>
            """);
    }

    /// <summary>Uses the real machine's programs and packages.</summary>
    private Task<(int ExitCode, string Output)> RunAsync(string command)
    {
        string[] names = ["PATH", "HOME", "NUGET_PACKAGES"];
        var inherited = names.Select(static name => $"{name}={Environment.GetEnvironmentVariable(name)}");
        string[] settings = [$"NUGET_HTTP_CACHE_PATH={_machine.PathOf("state")}", "DOTNET_CLI_TELEMETRY_OPTOUT=1", "DOTNET_NOLOGO=1"];
        return _machine.RunAsync("-c", [command], [.. inherited, .. settings, "MSBUILDDISABLENODEREUSE=1"]);
    }

    /// <summary>Answers one request per connection, until the listener is disposed.</summary>
    private async Task ServeAsync()
    {
        while (true)
        {
            using var client = await _source.AcceptTcpClientAsync();
            using var request = new StreamReader(client.GetStream());
            var body = Find((await request.ReadLineAsync())!.Split(' ')[1]);
            while (await request.ReadLineAsync() is [_, ..])
            {
                // The headers do not matter.
            }

            await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes($"HTTP/1.0 200 OK\r\nContent-Length: {body.Length}\r\n\r\n{body}"));
        }
    }

    private string Find(string path) => path switch
    {
        "/index.json" => $$"""{"version": "3.0.0", "resources": [{"@id": "{{Url}}/files.json", "@type": "VulnerabilityInfo/6.7.0"}]}""",
        "/files.json" => $$"""[{"@name": "all", "@id": "{{Url}}/all.json", "@updated": "2026-01-01T00:00:00Z"}]""",
        _ => $$"""{"cscheck": [{"url": "{{Url}}/advisory", "severity": 0, "versions": "[1.0.0, )"}]}""",
    };
}
