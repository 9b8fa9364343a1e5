// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Server.Options;

/// <summary>
/// Reads the settings. In order of precedence, the sources are flags, <c>RAFT_*</c> variables, the configuration file, <c>ETCD_*</c>
/// variables, and the defaults. An empty value counts as unset. All problems are reported together.
/// </summary>
internal static partial class OptionsReader
{
    /// <summary>Exit code for invalid settings.</summary>
    public const int BadSettings = 64;

    public const string OwnPrefix = "RAFT_";
    private const string EtcdPrefix = "ETCD_";

    /// <summary>
    /// Returns the parsed options. If the settings are invalid or the user requested help, returns null options and an exit code.
    /// </summary>
    public static (ServerOptions? Options, int ExitCode) Read(string[] arguments, Func<string, string?> environment, TextWriter error)
    {
        var problems = new List<string>();
        var flags = new FlagParser(arguments, problems);
        if (flags.WantsHelp)
        {
            Console.WriteLine(HelpText.Help);
            return (null, 0);
        }

        var ownFile = flags.ConfigFile is [_, ..] ? flags.ConfigFile : environment($"{OwnPrefix}CONFIG_FILE");
        var path = ownFile is [_, ..] ? ownFile : environment($"{EtcdPrefix}CONFIG_FILE");
        var file = path is [_, ..] ? new ConfigurationFile(path, problems).Read() : [];
        var own = ReadVariables(OwnPrefix, environment);
        var etcd = ReadVariables(EtcdPrefix, environment);
        if (flags.WantsVersion)
        {
            var reported = EtcdVersion.Find(Find("reported-etcd-version", flags.Values, own, file, etcd)?.Text);
            Console.WriteLine(HelpText.DescribeVersion(reported ?? EtcdVersion.Latest));
            return (null, 0);
        }

        var options = Combine(setting => Find(setting.Name, flags.Values, own, file, etcd), problems);
        if (problems.Count == 0)
        {
            // The released versions ignored ETCD_* variables, and read an empty flag as "true".
            string? Released(string name) => flags.Values.GetValueOrDefault(name) is { Text: "" }
                ? "true"
                : Find(name, flags.Values, own, path == ownFile ? file : [])?.Text;

            // With a file, etcd ignores its flags and variables.
            string? OfEtcd(string name) => (path is [_, ..] ? Find(name, file) : Find(name, flags.Values, etcd))?.Text;
            options = options with
            {
                FormerDataDirectory = Released("data-dir") ?? $"{Released("name") ?? "default"}.raft",
                EtcdDataDirectory = OfEtcd("data-dir") ?? $"{OfEtcd("name") ?? "default"}.etcd",
            };
            return (options, 0);
        }

        error.WriteLine("Invalid settings:");
        problems.ForEach(problem => error.WriteLine($"  {problem}"));
        error.WriteLine("The server was not started. --help lists all settings.");
        return (null, BadSettings);
    }

    /// <summary>Applies the given values and the defaults. Appends any validation errors to the list.</summary>
    public static ServerOptions Combine(Func<Setting, GivenValue?> find, List<string> problems)
    {
        var options = new ServerOptions();
        foreach (var setting in SettingList.All)
        {
            var given = find(setting);
            try
            {
                var text = given is null || (setting.ZeroIsDefault && given.Text == "0") ? setting.Default : given.Text;
                options = setting.Apply(options, text);
            }
            catch (SettingException problem)
            {
                problems.Add($"{given?.Origin}: {problem.Message}");
            }
        }

        return problems.Count == 0 ? OptionsCheck.Complete(options, problems) : options;
    }

    /// <summary>Returns the variables that look like settings, but are none.</summary>
    public static IEnumerable<string> FindUnknownVariables(IEnumerable<string> variables) =>
        from prefix in new[] { OwnPrefix, EtcdPrefix }
        let known = SettingList.All.SelectMany(setting => setting.Names).Append("config-file")
        from variable in variables.Except(known.Select(name => Setting.ToVariable(prefix, name)))
        where variable.StartsWith(prefix, StringComparison.Ordinal) && !ServiceLink().IsMatch(variable)
        select variable;

    private static GivenValue? Find(string name, params Dictionary<string, GivenValue>[] sources) =>
        sources.Select(source => source.GetValueOrDefault(name)).FirstOrDefault(value => value is { Text.Length: > 0 });

    /// <summary>Trims the values, because a file of variables may have Windows line endings.</summary>
    private static Dictionary<string, GivenValue> ReadVariables(string prefix, Func<string, string?> environment) =>
        (from setting in SettingList.All
         from variable in setting.Names.Select(name => Setting.ToVariable(prefix, name))
         let text = environment(variable)?.Trim()
         where !string.IsNullOrEmpty(text)
         select (setting.Name, new GivenValue(text, variable))).DistinctBy(pair => pair.Name).ToDictionary();

    /// <summary>Matches the variables that Kubernetes sets for a Service, such as ETCD_SERVICE_HOST and ETCD_PORT_2379_TCP.</summary>
    [GeneratedRegex("_(SERVICE_HOST$|SERVICE_PORT|PORT$|PORT_[0-9])")]
    private static partial Regex ServiceLink();
}
