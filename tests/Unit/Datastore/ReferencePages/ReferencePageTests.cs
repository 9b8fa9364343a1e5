// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.Processes;
using Raft.Server.Settings;
using YamlDotNet.RepresentationModel;

namespace Raft.ReferencePages.Tests;

/// <summary>Verifies that the reference pages describe the current code. <c>make docs-update</c> rewrites them.</summary>
public sealed partial class ReferencePageTests
{
    [Fact]
    public void The_flags_reference_is_up_to_date() => new ReferencePage("flags.md").Verify(
        from setting in SettingList.All
        where setting.IsImplemented
        select ("--" + setting.Name, CellsOf(setting.Default, setting.Description)));

    /// <summary>Settings that are handled alike share a row.</summary>
    [Fact]
    public void The_reference_for_other_settings_of_etcd_is_up_to_date() => new ReferencePage("etcd-settings.md").Verify(
        from setting in SettingList.All
        where !setting.IsImplemented
        group "--" + setting.Name by (setting.Default, setting.Description) into names
        select (string.Join(", ", names.Order(StringComparer.Ordinal)), CellsOf(names.Key.Default, names.Key.Description)));

    [Theory]
    [InlineData("raftcluster")]
    [InlineData("raftbackupstore")]
    [InlineData("raftbackup")]
    [InlineData("raftbackupschedule")]
    [InlineData("raftuser")]
    [InlineData("raftrole")]
    [InlineData("raftquota")]
    [InlineData("raftrollback")]
    public void The_reference_page_for_each_resource_matches_its_CRD(string resource)
    {
        var schema = SchemaOf(resource);
        new ReferencePage($"{resource}.md").Verify([.. FieldsOf(schema["spec"], "spec"), .. FieldsOf(schema["status"], "status")]);
    }

    [Fact]
    public void The_reference_page_for_common_fields_matches_the_CRDs()
    {
        var status = SchemaOf("raftbackup")["status"]["properties"];
        new ReferencePage("common-fields.md").Verify(
            [.. FieldsOf(status["conditions"], "status.conditions"), .. FieldsOf(status["jobs"], "status.jobs")]);
    }

    /// <summary>The description of a value is the comment above it, apart from settings that are commented out.</summary>
    [Theory]
    [InlineData("raft-operator")]
    [InlineData("raft-cluster")]
    public void The_reference_page_for_each_chart_matches_its_values(string chart)
    {
        var (rows, path, comment) = (new List<(string, string[])>(), new List<string>(), new List<string>());
        foreach (var line in File.ReadLines(Path.Combine(Repository.Root, "charts", chart, "values.yaml")))
        {
            if (ChartValue().Match(line) is not { Success: true } value)
            {
                comment = line is "" || ChartValue().IsMatch(line.Replace("# ", "", StringComparison.Ordinal))
                    ? []
                    : [.. comment, line.TrimStart(' ', '#')];
                continue;
            }

            path = [.. path.Take(value.Groups["indent"].Length / 2), value.Groups["name"].Value];
            var given = value.Groups["value"].Value;
            if (given.Length > 0 || comment.Count > 0)
            {
                rows.Add((string.Join('.', path), [given.Length > 0 ? $"`{given}`" : "", string.Join(' ', comment)]));
            }

            comment = [];
        }

        new ReferencePage($"chart-{chart}.md").Verify(rows);
    }

    [Fact]
    public void The_labels_reference_has_exactly_the_names_that_the_operator_uses()
    {
        var sources = Directory.EnumerateFiles(Path.Combine(Repository.Root, "operator"), "*.cs", SearchOption.AllDirectories);
        var used = sources.SelectMany(file => OperatorName().Matches(File.ReadAllText(file)));
        var documented = OperatorName().Matches(File.ReadAllText(Path.Combine(Repository.Root, "docs", "reference", "labels.md")));

        Assert.Equal(used.Select(name => name.Value).Distinct().Order(), documented.Select(name => name.Value).Order());
    }

    [Fact]
    [Trait("Starts", "few")]
    public async Task The_metrics_reference_is_up_to_date()
    {
        await using var cluster = await LocalCluster.StartAsync(ServerProgram.Raft, size: 2);
        using var http = new HttpClient();
        var text = await http.GetStringAsync(new Uri(cluster.Members[0].MetricsUrl + "/metrics"), TestContext.Current.CancellationToken);
        var metrics = Metric().Matches(text).Select(static metric => (
            metric.Groups["name"].Value, new[] { metric.Groups["type"].Value, metric.Groups["help"].Value }));
        new ReferencePage("metrics.md").Verify(metrics);
    }

    private static string[] CellsOf(string defaultValue, string description) =>
        [defaultValue.Length > 0 ? $"`{defaultValue}`" : "", description.Replace("|", "\\|", StringComparison.Ordinal)];

    private static YamlNode SchemaOf(string resource)
    {
        var yaml = new YamlStream();
        using var file = File.OpenText(Path.Combine(Repository.Root, "crds", $"{resource}s.raft.io.yaml"));
        yaml.Load(file);
        return yaml.Documents[0].RootNode["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"];
    }

    /// <summary>All fields with a description. Fields of Kubernetes types, such as affinities, have none.</summary>
    private static IEnumerable<(string Path, string[] Cells)> FieldsOf(YamlNode schema, string path)
    {
        var children = (YamlMappingNode)schema;
        var isList = children.Children.TryGetValue("items", out var items);
        if (isList && items is YamlMappingNode element)
        {
            children = element;
        }

        if (!children.Children.TryGetValue("properties", out var properties))
        {
            yield break;
        }

        foreach (var (key, value) in (YamlMappingNode)properties)
        {
            var field = (YamlMappingNode)value;
            if (TextOf(field, "description") is not { Length: > 0 } description)
            {
                continue;
            }

            var name = $"{path}{(isList ? "[]" : "")}.{key}";
            var parts = FieldsOf(field, name).ToList();
            var link = LinkToCommonType(name, field, parts);
            var defaultValue = TextOf(field, "default") is { Length: > 0 } given ? $"`{given}`" : "";
            yield return (name, [link ?? TypeOf(field), defaultValue, description]);
            if (link is not null)
            {
                continue;
            }

            foreach (var part in parts)
            {
                yield return part;
            }
        }
    }

    /// <summary>Returns null unless <c>common-fields.md</c> describes the parts of the field.</summary>
    private static string? LinkToCommonType(string name, YamlMappingNode field, List<(string Path, string[] Cells)> parts) => name switch
    {
        "status.conditions" => "[conditions](common-fields.md#conditions)",
        "status.jobs" => "[jobs](common-fields.md#jobs)",
        _ when parts.Count == 1 && parts[0].Cells[^1] == "Name of the object, which must be in the same namespace." =>
            (TextOf(field, "type") == "array" ? "array of [references]" : "[reference]") + "(common-fields.md#references)",
        _ => null,
    };

    private static string TypeOf(YamlMappingNode field) => (TextOf(field, "minimum"), TextOf(field, "maximum")) switch
    {
        ("-2147483648", "2147483647") => TextOf(field, "type"),
        ({ Length: > 0 } min, { Length: > 0 } max and not "2147483647") => $"{TextOf(field, "type")}, {min} to {max}",
        ({ Length: > 0 } min, _) => $"{TextOf(field, "type")}, at least {min}",
        _ => TextOf(field, "type"),
    };

    private static string TextOf(YamlMappingNode node, string key) =>
        node.Children.TryGetValue(key, out var value) && value is YamlScalarNode { Value: { } text } ? text : "";

    [GeneratedRegex(@"^(?<indent> *)(?<name>[a-z]\w*): ?(?<value>""[^""]*""|\S*)$")]
    private static partial Regex ChartValue();

    [GeneratedRegex(@"(?<=[""`])raft\.io/(?!v1)[a-z-]+")]
    private static partial Regex OperatorName();

    [GeneratedRegex(@"^# HELP (?<name>\S+) (?<help>.*)\n# TYPE \S+ (?<type>\S+)$", RegexOptions.Multiline)]
    private static partial Regex Metric();
}
