// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using Raft.Operator.Api;
using Raft.Operator.Extensions.CustomResources;

namespace Raft.Operator.Host.Generation;

/// <summary>Generates the CustomResourceDefinitions, and the chart files that depend on them, from <c>operator/Api</c>.</summary>
internal static class GeneratedFiles
{
    public static readonly Type[] Resources =
    [
        typeof(RaftCluster), typeof(RaftBackupStore), typeof(RaftBackup), typeof(RaftBackupSchedule), typeof(RaftUser), typeof(RaftRole),
        typeof(RaftQuota), typeof(RaftRollback),
    ];

    private const string Heading = "# Generated from operator/Api by `make crds`; do not edit.\n";

    /// <summary>Returns the repository-relative path and contents of each generated file.</summary>
    public static IEnumerable<(string Path, string Content)> All() =>
        Resources.SelectMany(DefinitionFiles).Append(("charts/raft-cluster/values.schema.json", ChartValuesSchema.Create()));

    private static IEnumerable<(string Path, string Content)> DefinitionFiles(Type resource)
    {
        var definition = CustomResourceDefinition.Of(resource);
        // A Helm upgrade deletes objects that are no longer in the chart, and deleting the CRD would delete its resources. This
        // annotation makes Helm keep the CRD. Helm reads the annotation from the live object, so it must also be set on the CRD that users
        // apply with kubectl.
        definition["metadata"]!["annotations"] = new JsonObject { ["helm.sh/resource-policy"] = "keep" };
        var name = $"{definition["metadata"]!["name"]}.yaml";
        var yaml = Heading + YamlText.Of(definition);
        yield return ($"crds/{name}", yaml);
        // The chart needs its own copies, because it cannot read files outside its directory. Helm rejects fields that the API server does
        // not recognize, so Kubernetes versions before 1.25 get a CRD without validation rules.
        yield return ($"charts/raft-operator/files/{name}", yaml);
        yield return ($"charts/raft-operator/files/before-1.25/{name}", Heading + YamlText.Of(WithoutValidationRules(definition)));
    }

    private static JsonNode WithoutValidationRules(JsonNode node) => node switch
    {
        JsonObject fields => new JsonObject(fields
            .Where(field => field.Key != "x-kubernetes-validations")
            .Select(field => KeyValuePair.Create(field.Key, field.Value is null ? null : (JsonNode?)WithoutValidationRules(field.Value)))),
        JsonArray items => new JsonArray([.. items.Select(item => item is null ? null : WithoutValidationRules(item))]),
        _ => node.DeepClone(),
    };

    /// <summary>Writes all files and returns the exit code.</summary>
    public static int Write(DirectoryInfo repository)
    {
        foreach (var (path, content) in All())
        {
            var file = new FileInfo(Path.Combine(repository.FullName, path));
            file.Directory!.Create();
            File.WriteAllText(file.FullName, content);
        }

        return 0;
    }
}
