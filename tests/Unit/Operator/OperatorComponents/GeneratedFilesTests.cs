// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using Raft.Operator.Extensions.CustomResources;
using Raft.Operator.Host.Generation;

namespace Raft.OperatorComponents.Tests;

public sealed class GeneratedFilesTests
{
    public static TheoryData<string> Paths => [.. GeneratedFiles.All().Select(file => file.Path)];

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task The_generated_files_are_up_to_date(string path)
    {
        var expected = GeneratedFiles.All().Single(file => file.Path == path).Content;
        var actual = await File.ReadAllTextAsync(Repository.Find(path), TestContext.Current.CancellationToken);
        Assert.True(expected == actual, $"{path} is outdated: run `make crds` and commit the changes");
    }

    [Fact]
    public void The_crds_folder_contains_only_generated_files() =>
        Assert.Equal(
            GeneratedFiles.All().Select(file => file.Path).Where(path => path.StartsWith("crds/", StringComparison.Ordinal)).Order(),
            Directory.GetFiles(Repository.Find("crds")).Select(path => $"crds/{Path.GetFileName(path)}").Order());

    /// <summary><c>kubectl explain</c> shows these descriptions. The fields of embedded Kubernetes types are exempt.</summary>
    [Fact]
    public void Every_field_has_a_description()
    {
        Assert.Empty(GeneratedFiles.Resources.SelectMany(type => WithoutDescription(StructuralSchema.OfEntity(type), type.Name)));

        static IEnumerable<string> WithoutDescription(JsonObject schema, string path)
        {
            if (schema["description"] is null && path.Split('.') is not [_, "metadata"])
                yield return path;
            // These fields have types that Kubernetes defines and documents.
            if (path.Split('.') is [.., "affinity" or "tolerations" or "topologySpreadConstraints" or "imagePullSecrets"]
                or [.., "networkPolicy", "clients" or "metrics"])
                yield break;
            foreach (var (name, field) in (schema["properties"] ?? schema["items"]?["properties"])?.AsObject() ?? [])
                foreach (var missing in WithoutDescription(field!.AsObject(), $"{path}.{name}"))
                    yield return missing;
        }
    }
}
