// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;

namespace Raft.Operator.Host.Tests.Monitoring;

/// <summary>Tests the raft-cluster chart's dashboard. <see cref="PrometheusTests"/> evaluates its queries.</summary>
public sealed class DashboardTests
{
    private static readonly JsonElement Dashboard =
        JsonDocument.Parse(File.ReadAllText(Repository.Find("charts/raft-cluster/files/dashboard.json"))).RootElement;

    private static IEnumerable<JsonElement> Panels => Dashboard.GetProperty("panels").EnumerateArray();

    [Fact]
    public async Task The_rendered_dashboard_matches_its_source_file()
    {
        var text = await Helm.RunAsync(
            "template", "db", Repository.Find("charts/raft-cluster"), "--set", "monitoring.dashboard=true", "--show-only",
            "templates/dashboard.yaml");
        var map = k8s.KubernetesYaml.Deserialize<k8s.Models.V1ConfigMap>(text);
        Assert.Equal("1", map.Metadata.Labels["grafana_dashboard"]);
        Assert.True(JsonElement.DeepEquals(Dashboard, JsonDocument.Parse(map.Data["raft.json"]).RootElement));
    }

    [Fact]
    public void Every_panel_has_a_description_and_every_graph_a_unit()
    {
        foreach (var panel in Panels.Where(panel => Text(panel, "type") != "row"))
        {
            Assert.NotEmpty(Text(panel, "description"));
            if (Text(panel, "type") == "timeseries")
                Assert.NotEmpty(Text(panel.GetProperty("fieldConfig").GetProperty("defaults"), "unit"));
        }
    }

    [Fact]
    public void The_panels_do_not_overlap_and_leave_no_gaps()
    {
        var cells = Panels.Select(panel => panel.GetProperty("gridPos")).SelectMany(area =>
            from x in Enumerable.Range(Number(area, "x"), Number(area, "w"))
            from y in Enumerable.Range(Number(area, "y"), Number(area, "h"))
            select (x, y)).ToList();
        Assert.Equal(cells.Count, cells.Distinct().Count());
        Assert.Equal(24 * (cells.Max(cell => cell.y) + 1), cells.Count); // Grafana's grid has 24 columns
        Assert.Equal(Panels.Count(), Panels.Select(panel => Number(panel, "id")).Distinct().Count());
    }

    private static string Text(JsonElement element, string name) => element.GetProperty(name).GetString()!;

    private static int Number(JsonElement element, string name) => element.GetProperty(name).GetInt32();
}
