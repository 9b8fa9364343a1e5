// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Settings;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Raft.Server.Settings;

/// <summary>Reads a YAML or JSON file whose keys are flag names, or the sections of etcd's file. An empty value counts as unset.</summary>
internal sealed class ConfigurationFile(string path, List<string> problems)
{
    /// <summary>For each section, the name of the flag that a key in it sets.</summary>
    private static readonly Dictionary<string, Func<string, string>> Sections = new()
    {
        ["client-transport-security"] = key => key switch
        {
            "allowed-cn" or "allowed-hostname" => $"client-cert-{key}",
            "crl-file" => "client-crl-file",
            _ => key,
        },
        ["peer-transport-security"] = key => key switch
        {
            "allowed-cn" or "allowed-hostname" => $"peer-cert-{key}",
            _ => key.StartsWith("peer-", StringComparison.Ordinal) ? key : $"peer-{key}",
        },
        ["socket-options"] = key => $"socket-{key}",
    };

    private readonly Dictionary<string, GivenValue> _values = [];

    /// <summary>Returns the values by the name of their setting.</summary>
    public Dictionary<string, GivenValue> Read()
    {
        Parser? parser = null;
        try
        {
            var yaml = new YamlStream();
            yaml.Load(parser = new Parser(new StringReader(SettingText.ReadFile(path))));
            var documents = yaml.Documents.Select(static document => document.RootNode).Where(static root => !IsEmpty(root)).ToList();
            if (documents.Count > 1)
                problems.Add($"{path}:{documents[1].Start.Line}: a second YAML document begins; merge the documents, or remove one");
            else if (documents.Count == 1)
                ReadSection(documents[0], static key => key);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problems.Add($"--config-file: cannot read '{path}': {error.Message}");
        }
        catch (Exception error) when (error is YamlException or InvalidOperationException or ArgumentException)
        {
            // The scanner reports a misplaced tab at the start of the file.
            var line = error.Message.Contains(" tab ", StringComparison.Ordinal)
                ? SettingText.ReadFile(path).Split('\n').TakeWhile(text => !text.TrimStart(' ').StartsWith('\t')).Count() + 1
                : ((error as YamlException)?.Start ?? parser?.Current?.End)?.Line;
            problems.Add($"{path}:{line}: invalid YAML: {error.Message}");
        }

        return _values;
    }

    private void ReadSection(YamlNode node, Func<string, string> toFlag, bool isNested = false)
    {
        if (node is not YamlMappingNode mapping)
        {
            if (!IsEmpty(node))
                problems.Add($"{path}:{node.Start.Line}: expected settings as 'name: value'");
            return;
        }

        // Read a YAML merge first, so that the other keys override it.
        foreach (var (key, value) in mapping.Children.Where(pair => !IsEmpty(pair.Value)).OrderBy(pair => $"{pair.Key}" != "<<"))
        {
            var line = $"{path}:{key.Start.Line}";
            if ($"{key}" == "<<" && value is YamlMappingNode merged && !merged.Children.ContainsKey(key))
                ReadSection(merged, toFlag, isNested);
            else if (!isNested && Sections.TryGetValue($"{key}", out var section))
                ReadSection(value, section, isNested: true);
            else if (SettingList.Find(toFlag($"{key}")) is not { } setting)
                problems.Add($"{line}: unknown setting '{key}'; correct or remove it");
            else if (ToText(setting, value) is { } text)
                _values[setting.Name] = new GivenValue(text, $"{line}: {key}");
            else
                problems.Add($"{line}: the value of '{key}' must be a string, a number, a Boolean or a list of strings");
        }
    }

    private static string? ToText(Setting setting, YamlNode value) => value switch
    {
        YamlSequenceNode list when list.All(item => item is YamlScalarNode) => string.Join(',', list.Children),
        YamlScalarNode { Value: { } text } when setting.IsBoolean =>
            text.ToUpperInvariant() switch { "YES" or "Y" or "ON" => "true", "NO" or "N" or "OFF" => "false", _ => text },
        YamlScalarNode { Value: { } text } when setting.IsDuration && SettingValues.ParseInteger(text) is { } number => $"{number}ns",
        YamlScalarNode { Value: { } text } => text.TrimEnd('\n'),
        _ => null,
    };

    private static bool IsEmpty(YamlNode node) => node is YamlScalarNode { Value: null or "" } or YamlMappingNode { Children.Count: 0 }
        or YamlScalarNode { Style: ScalarStyle.Plain, Value: "~" or "null" or "Null" or "NULL" };
}
