// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.CommandLine.Help;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Raft.Server.Options;

/// <summary>
/// Reads the settings. In order of precedence, the sources are flags, <c>RAFT_*</c> environment variables, the YAML file given by
/// <c>--config-file</c>, and the defaults. All problems are reported together.
/// </summary>
internal static class OptionsReader
{
    /// <summary>Exit code for invalid settings.</summary>
    public const int BadSettings = 64;

    /// <summary>
    /// Returns the parsed options. If the settings are invalid or the user requested help, returns null options and an exit code.
    /// </summary>
    public static (ServerOptions? Options, int ExitCode) Read(string[] arguments, Func<string, string?> environment, TextWriter error)
    {
        var flags = SettingList.All.ToDictionary(setting => setting.Name, setting => new Option<string>(
            "--" + setting.Name, AliasesOf(setting))
        {
            Description = setting.Default.Length > 0 ? $"{setting.Description} [default: {setting.Default}]" : setting.Description,
            Arity = ArgumentArity.ZeroOrOne,
        });
        var file = new Option<string>("--config-file")
        {
            Description = "YAML file with settings. Its keys are the flag names without leading dashes. [environment: RAFT_CONFIG_FILE]",
        };
        var command = new Command(
            "Raft.Server",
            "Runs a member of a Raft datastore with the etcd v3 API. Each flag can also be set as an environment variable: --data-dir as "
            + "RAFT_DATA_DIR. 'Raft.Server snapshot --help' describes the backup commands.")
        {
            file, new HelpOption(), new VersionOption(),
        };
        foreach (var flag in flags.Values)
        {
            command.Add(flag);
        }

        ServerOptions? options = null;
        var problems = new List<string>();
        command.SetAction(parsed => options = Combine(parsed, flags, file, environment, problems));
        var result = command.Parse([.. arguments.Select(WithTwoDashes)]);
        if (result.Errors.Count == 0)
        {
            result.Invoke();
        }
        else
        {
            // Validate the other settings too, so that all problems are reported together.
            problems.AddRange(result.Errors.Select(problem => problem.Message));
            Combine(result, flags, file, environment, problems);
        }

        if (problems.Count == 0)
        {
            return (options, 0);
        }

        error.WriteLine("Invalid settings:");
        problems.ForEach(problem => error.WriteLine($"  {problem}"));
        error.WriteLine("The server was not started. --help lists all settings.");
        return (null, BadSettings);
    }

    /// <summary>Combines the settings from all sources. Appends any validation errors to the given list.</summary>
    private static ServerOptions Combine(
        ParseResult parsed,
        Dictionary<string, Option<string>> flags,
        Option<string> file,
        Func<string, string?> environment,
        List<string> problems)
    {
        var fromFile = ReadFile(
            parsed.GetResult(file) is { Tokens: [var path, ..] } ? path.Value : environment("RAFT_CONFIG_FILE"), problems);
        var options = new ServerOptions();
        foreach (var setting in SettingList.All)
        {
            var given = parsed.GetResult(flags[setting.Name]) is { Implicit: false } result
                ? result.Tokens.Count == 0 ? "true" : result.Tokens[0].Value
                : NotEmpty(environment(setting.EnvironmentVariable))
                    ?? fromFile.GetValueOrDefault(setting.Name) ?? (setting.Alias is { } alias ? fromFile.GetValueOrDefault(alias) : null);
            try
            {
                options = setting.Apply(options, given ?? setting.Default);
            }
            catch (SettingException problem)
            {
                problems.Add($"--{setting.Name}: {problem.Message}");
            }
        }

        return problems.Count == 0 ? OptionsCheck.Complete(options, problems) : options;
    }

    private static string[] AliasesOf(Setting setting) => setting.Alias is { } alias ? ["--" + alias] : [];

    /// <summary>Converts -flag to --flag. Go accepts both forms, and existing etcd command lines often use a single dash.</summary>
    private static string WithTwoDashes(string argument) =>
        argument is ['-', not '-', ..] && SettingList.All.Any(setting => setting.Name == argument[1..].Split('=')[0])
            ? "-" + argument
            : argument;

    /// <summary>Treats an empty environment variable as unset, as etcd does.</summary>
    private static string? NotEmpty(string? value) => string.IsNullOrEmpty(value) ? null : value;

    private static Dictionary<string, string> ReadFile(string? path, List<string> problems)
    {
        if (string.IsNullOrEmpty(path))
        {
            return [];
        }

        try
        {
            var values = ReadYaml(File.ReadAllText(path));
            var known = SettingList.All.SelectMany(setting => new[] { setting.Name, setting.Alias }).ToHashSet();
            problems.AddRange(values.Keys.Where(name => !known.Contains(name)).Select(name => $"{path}: unknown setting '{name}'"));
            return values;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or YamlException)
        {
            problems.Add($"--config-file: cannot read '{path}': {problem.Message}");
            return [];
        }
    }

    /// <summary>Returns the settings in the file. A setting with an empty value counts as unset.</summary>
    private static Dictionary<string, string> ReadYaml(string text)
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(text));
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        if (yaml.Documents is not [var document, ..] || document.RootNode is YamlScalarNode { Value: null or "" })
        {
            return values;
        }

        if (document.RootNode is not YamlMappingNode settings)
        {
            throw new YamlException(document.RootNode.Start, document.RootNode.End, "expected a list of settings as 'name: value'");
        }

        foreach (var (name, value) in settings.Children)
        {
            if (name is not YamlScalarNode { Value: { } key } || value is not YamlScalarNode scalar)
            {
                throw new YamlException(value.Start, value.End, $"the value of '{name}' must be a string, a number or a Boolean");
            }

            if (scalar is not ({ Value: null or "" } or { Style: ScalarStyle.Plain, Value: "~" or "null" }))
            {
                values.Add(key, scalar.Value!);
            }
        }

        return values;
    }
}
