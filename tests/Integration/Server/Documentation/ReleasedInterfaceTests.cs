// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Routing;
using Raft.Protocol;
using Raft.Protocol.V1;
using Raft.Server.Settings;
using YamlDotNet.RepresentationModel;

namespace Raft.Documentation.Tests;

/// <summary>
/// Compares the interfaces with those that the manual of the last release shows, and with its protocol. For a release, UPDATE_RELEASED=1
/// adds the current ones.
/// </summary>
public sealed class ReleasedInterfaceTests
{
    private static readonly string ListPath = Repository.Find("tests/Integration/Server/Documentation/released-interfaces.txt");

    [Fact]
    public async Task No_released_interface_has_been_removed()
    {
        await using var server = await InProcessServer.StartAsync();
        var routes = ((IEndpointRouteBuilder)server.Application).DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>();
        var metrics = new HashSet<string>();
        await Until.TrueAsync("the keys are counted", async () =>
        {
            metrics.UnionWith((await Scrape.ReadAsync(server.ClientUrl)).Types.Keys);
            return metrics.Contains("etcd_debugging_mvcc_keys_total");
        });
        string[] current =
        [
            .. SettingList.All.SelectMany(flag => flag.Names).Select(name => $"flag --{name}"),
            .. Find("operator/Host/Options", "*.cs", "\"(--[a-z-]+)\"").Select(flag => $"operator-flag {flag}"),
            .. metrics.Concat(Find("operator", "*.cs", "\"(raft_[a-z_]+)\"")).Select(metric => $"metric {metric}"),
            .. routes.Select(route => $"route {route.RoutePattern.RawText}"),
            .. Messages().SelectMany(message => message.Fields.InFieldNumberOrder()).Select(Describe),
            .. Directory.GetFiles(Repository.Find("crds")).SelectMany(file =>
                Fields(Load(file)["spec"]["versions"][0]["schema"]["openAPIV3Schema"], $"crd {Path.GetFileName(file).Split('.')[0]} ")),
            .. Directory.GetDirectories(Repository.Find("charts")).SelectMany(chart =>
                Fields(Load(Path.Combine(chart, "values.schema.json")), $"chart {Path.GetFileName(chart)} ")),
            .. Enumerable.Range(1, (int)ClusterVersion.Latest).Select(version => $"version {version}"),
            .. Reasons().Select(reason => $"reason {reason}"),
        ];

        var released = await File.ReadAllLinesAsync(ListPath);
        if (Environment.GetEnvironmentVariable("UPDATE_RELEASED") == "1")
        {
            var unshown = Reasons().Except(Find("docs", "*.md", @"(\w+)")).Select(reason => $"reason {reason}");
            await File.WriteAllLinesAsync(ListPath, released.Union(current.Except(unshown)).Order(StringComparer.Ordinal));
        }

        Assert.NotEmpty(released);
        Assert.Empty(released.Except(current));
    }

    /// <summary>A released member would ignore such a field, and its data would diverge.</summary>
    [Fact]
    public void Every_unreleased_field_of_a_command_needs_a_higher_cluster_version()
    {
        var released = File.ReadAllLines(ListPath).ToHashSet();
        Check(Command.Descriptor, []);

        void Check(MessageDescriptor message, FieldDescriptor[] path)
        {
            foreach (var field in message.Fields.InFieldNumberOrder().Except(path))
            {
                if (!released.Contains(Describe(field)))
                {
                    var version = ClusterVersion.RequiredBy(Command.Parser.ParseFrom(Encode([.. path, field])));
                    Assert.False(released.Contains($"version {version}"), $"RequiredBy ignores {field.FullName}");
                }
                else if (field.FieldType == FieldType.Message)
                {
                    Check(field.MessageType, [.. path, field]);
                }
            }
        }
    }

    /// <summary>Encodes a message in which only the nested field at the end of the path is set.</summary>
    private static ByteString Encode(FieldDescriptor[] path)
    {
        if (path is not [var field, .. var rest])
            return ByteString.Empty;
        using var bytes = new MemoryStream();
        using var output = new CodedOutputStream(bytes);
        var type = field.FieldType switch
        {
            FieldType.Message or FieldType.String or FieldType.Bytes => WireFormat.WireType.LengthDelimited,
            FieldType.Fixed64 => WireFormat.WireType.Fixed64,
            _ => WireFormat.WireType.Varint,
        };
        output.WriteTag(field.FieldNumber, type);
        if (type == WireFormat.WireType.Fixed64)
            output.WriteFixed64(1);
        else if (type == WireFormat.WireType.LengthDelimited)
            output.WriteBytes(field.FieldType == FieldType.Message ? Encode(rest) : ByteString.CopyFromUtf8("x"));
        else
            output.WriteUInt32(1);
        output.Flush();
        return ByteString.CopyFrom(bytes.ToArray());
    }

    private static IEnumerable<MessageDescriptor> Messages() => typeof(Command).Assembly.GetTypes()
        .Where(typeof(IMessage).IsAssignableFrom).Select(type => ((IMessage)Activator.CreateInstance(type)!).Descriptor);

    private static string Describe(FieldDescriptor field) =>
        $"field {field.FullName} {field.FieldNumber} {field.FieldType}{(field.IsRepeated ? "[]" : "")}";

    /// <summary>The words in CamelCase that the operator can report: literals, and the names of rules, steps and agent failures.</summary>
    private static IEnumerable<string> Reasons() =>
    [
        .. Find("operator/Api", "*.cs", "const string \\w+ = \"([A-Z][a-z]\\w+)\""),
        .. Find("operator/Planning", "*.cs", "(?<!=)\"([A-Z][a-z]\\w+)\""), // not the attributes in doc comments
        .. Find("operator/Planning", "*Step.cs", @"sealed record (\w+)"),
        .. Find("operator/Planning", "*Planner.cs", "new\\(\"([A-Za-z ]+)\"")
            .Select(rule => string.Concat(rule.Split(' ').Select(word => char.ToUpperInvariant(word[0]) + word[1..]))),
        .. Find("datastore/AgentApi", "AgentFailure.cs", @"(?m)^    (\w+)( = \d+)?,"),
    ];

    /// <summary>Omits the fields of affinities, which Kubernetes defines.</summary>
    private static IEnumerable<string> Fields(YamlNode schema, string path) =>
        schema is not YamlMappingNode { Children: var children } || path.EndsWith(".affinity", StringComparison.Ordinal) ? []
        : children.TryGetValue("items", out var items) ? Fields(items, $"{path}[]")
        : children.TryGetValue("properties", out var properties)
            ? ((YamlMappingNode)properties).SelectMany(field => Fields(field.Value, $"{path}.{field.Key}").Prepend($"{path}.{field.Key}"))
            : [];

    private static YamlNode Load(string path)
    {
        using var file = File.OpenText(path);
        var yaml = new YamlStream();
        yaml.Load(file);
        return yaml.Documents[0].RootNode;
    }

    private static IEnumerable<string> Find(string folder, string files, string pattern) =>
        Directory.EnumerateFiles(Repository.Find(folder), files, SearchOption.AllDirectories)
            .Where(file => !file.Contains("/obj/", StringComparison.Ordinal)).SelectMany(file => Matches(file, pattern));

    private static IEnumerable<string> Matches(string file, string pattern) =>
        Regex.Matches(File.ReadAllText(file), pattern).Select(match => match.Groups[1].Value);
}
