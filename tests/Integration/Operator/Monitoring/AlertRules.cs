// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Serialization;
using k8s;

namespace Raft.Operator.Host.Tests.Monitoring;

/// <summary>The <c>spec</c> of a PrometheusRule, which has the same format as a Prometheus rule file.</summary>
internal sealed class AlertRules
{
    /// <summary>The namespace and cluster name that the rules are rendered for.</summary>
    public const string Namespace = "x", Cluster = "db";

    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    public List<Group> Groups { get; set; } = [];

    public IEnumerable<Alert> Alerts => Groups.SelectMany(group => group.Rules);

    /// <summary>Renders the rules of a chart with Helm.</summary>
    public static async Task<AlertRules> RenderAsync(string chart, string release, string @namespace)
    {
        var text = await Helm.RunAsync(
            "template", release, Repository.Find($"charts/{chart}"), "--namespace", @namespace, "--set", "monitoring.prometheusRule=true",
            "--show-only", "templates/prometheus-rule.yaml");
        return KubernetesYaml.Deserialize<Resource>(text).Spec;
    }

    /// <summary>Renders the rules of both charts.</summary>
    public static async Task<AlertRules> RenderAllAsync(string @namespace = Namespace)
    {
        var ofCluster = await RenderAsync("raft-cluster", Cluster, @namespace);
        var ofOperator = await RenderAsync("raft-operator", "raft-operator", "raft-system");
        return new AlertRules { Groups = [.. ofCluster.Groups, .. ofOperator.Groups] };
    }

    /// <summary>Serializes the rules as JSON, which Prometheus accepts because JSON is valid YAML.</summary>
    public string ToJson() => JsonSerializer.Serialize(new { Groups }, Json);

    public sealed class Resource
    {
        public AlertRules Spec { get; set; } = new();
    }

    public sealed class Group
    {
        public string Name { get; set; } = "";

        public List<Alert> Rules { get; set; } = [];
    }

    public sealed class Alert
    {
        [JsonPropertyName("alert")]
        [YamlDotNet.Serialization.YamlMember(Alias = "alert", ApplyNamingConventions = false)]
        public string Name { get; set; } = "";

        public string Expr { get; set; } = "";

        public string? For { get; set; }

        public Dictionary<string, string> Labels { get; set; } = [];

        public Dictionary<string, string> Annotations { get; set; } = [];
    }
}
