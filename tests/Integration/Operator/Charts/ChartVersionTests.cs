// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests.Charts;

/// <summary>Flux appends a digest to a chart's version, after a plus sign. Labels and image tags cannot contain that sign.</summary>
public sealed class ChartVersionTests(ApiServer server) : IDisposable
{
    private const string FluxVersion = "0.5.0+6e8303ce2cd5";

    /// <summary>Every label with this version ends in a hyphen if it is only cut to 63 characters.</summary>
    private const string LongVersion = "0.5.0+6e8303ce2cd56e8303ce2cd56e8303ce2cd5.------------------------1";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-charts-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("raft-operator", FluxVersion, "0.5.0")]
    [InlineData("raft-cluster", FluxVersion, "0.5.0")]
    [InlineData("raft-operator", LongVersion, LongVersion)]
    [InlineData("raft-cluster", LongVersion, LongVersion)]
    public async Task The_API_server_accepts_a_version_with_build_metadata(string chart, string version, string appVersion)
    {
        var package = await PackageAsync(chart, version, appVersion);
        string[] target = ["--kubeconfig", server.Kubeconfig, "--namespace", await server.NewNamespaceAsync()];

        var output = await Helm.RunAsync(["install", "versioned", package, .. target]);
        await Helm.RunAsync(["uninstall", "versioned", .. target]);

        Assert.Contains("STATUS: deployed", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("raft-operator", "raft-operator:0.5.0\"")]
    [InlineData("raft-cluster", " version: \"0.5.0\"")]
    public async Task Image_tags_and_runbook_links_omit_the_build_metadata(string chart, string image)
    {
        var package = await PackageAsync(chart, FluxVersion, FluxVersion);

        var text = await Helm.RunAsync("template", "versioned", package, "--set", "monitoring.prometheusRule=true");

        Assert.Contains(image, text, StringComparison.Ordinal);
        Assert.Contains("https://example.com/raft/blob/v0.5.0/docs/runbooks/", text, StringComparison.Ordinal);
        Assert.DoesNotContain(FluxVersion, text, StringComparison.Ordinal);
    }

    /// <summary>Packages a chart with a home page, as a release does.</summary>
    private async Task<string> PackageAsync(string chart, string version, string appVersion)
    {
        var copy = Path.Combine(_folder.FullName, chart);
        await Tool.RunAsync("cp", ["-RL", Repository.Find($"charts/{chart}"), copy]);
        await File.AppendAllTextAsync(
            Path.Combine(copy, "Chart.yaml"), "home: https://example.com/raft\n", TestContext.Current.CancellationToken);
        await Helm.RunAsync("package", copy, "--version", version, "--app-version", appVersion, "--destination", _folder.FullName);
        return $"{copy}-{version}.tgz";
    }
}
