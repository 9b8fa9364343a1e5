// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Settings;

namespace Raft.Server.Settings;

/// <summary>
/// Reads the settings. In order of precedence, the sources are flags, <c>RAFT_*</c> variables, the configuration file, <c>ETCD_*</c>
/// variables, and the defaults. An empty value counts as unset. All problems are reported together.
/// </summary>
internal static class OptionsReader
{
    /// <summary>Exit code for invalid settings.</summary>
    public const int BadSettings = 64;

    public const string OwnPrefix = "RAFT_";
    private const string EtcdPrefix = "ETCD_";

    private static IEnumerable<string> KnownVariables =>
        from prefix in new[] { OwnPrefix, EtcdPrefix }
        from name in SettingList.All.SelectMany(setting => setting.Names).Append("config-file")
        select Setting.ToVariable(prefix, name);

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

        var (path, isOwnFile) = FindFile(flags, environment);
        var file = path is [_, ..] ? new ConfigurationFile(path, problems).Read() : [];
        var own = ReadVariables(OwnPrefix, environment);
        var etcd = ReadVariables(EtcdPrefix, environment);
        if (flags.WantsVersion)
        {
            var reported = EtcdVersion.Find(Find("reported-etcd-version", flags.Values, own, file, etcd)?.Text);
            Console.WriteLine(HelpText.DescribeVersion(reported ?? EtcdVersion.Latest));
            return (null, 0);
        }

        problems.AddRange(Variables.FindQuotedPaths(environment, KnownVariables));
        var options = Combine(setting => Find(setting.Name, flags.Values, own, file, etcd), problems);
        if (problems.Count == 0)
        {
            // The released versions ignored ETCD_* variables, and read an empty flag as "true".
            string? Released(string name) => flags.Values.GetValueOrDefault(name) is { Text: "" }
                ? "true"
                : Find(name, flags.Values, own, isOwnFile ? file : [])?.Text;

            // With a file, etcd ignores its flags and variables.
            string? OfEtcd(string name) => (path is [_, ..] ? Find(name, file) : Find(name, flags.Values, etcd))?.Text;
            options = options with
            {
                FormerDataDirectory = Released("data-dir") ?? $"{Released("name") ?? "default"}.raft",
                EtcdDataDirectory = OfEtcd("data-dir") ?? $"{OfEtcd("name") ?? "default"}.etcd",
            };
            var notice = DescribeLeadingQuote(options.DataDirectory);
            return (notice is null ? options : options.WithNotice(notice), 0);
        }

        error.WriteLine("Invalid settings:");
        problems.ForEach(problem => error.WriteLine($"  {problem}"));
        error.WriteLine("The server was not started. --help lists all settings.");
        return (null, BadSettings);
    }

    /// <summary>Reads some settings from the same sources as the server. The others keep their defaults.</summary>
    /// <exception cref="SettingException">The settings are invalid.</exception>
    public static ServerOptions ReadOnly(string[] names, string[] arguments, Func<string, string?> environment)
    {
        var problems = new List<string>();
        var flags = new FlagParser(arguments, problems);
        var file = FindFile(flags, environment).Path is [_, ..] path ? new ConfigurationFile(path, problems).Read() : [];
        var (own, etcd) = (ReadVariables(OwnPrefix, environment), ReadVariables(EtcdPrefix, environment));
        problems.AddRange(Variables.FindQuotedPaths(environment, KnownVariables));
        var options = Apply(setting => names.Contains(setting.Name) ? Find(setting.Name, flags.Values, own, file, etcd) : null, problems);
        options = problems.Count == 0 ? OptionsCheck.CompleteIdentity(options, problems) : options;
        return problems.Count == 0 ? options : throw new SettingException(string.Join("; ", problems));
    }

    /// <summary>Applies the given values and the defaults. Appends any validation errors to the list.</summary>
    public static ServerOptions Combine(Func<Setting, GivenValue?> find, List<string> problems)
    {
        var options = Apply(find, problems);
        return problems.Count == 0 ? OptionsCheck.Complete(options, problems) : options;
    }

    private static ServerOptions Apply(Func<Setting, GivenValue?> find, List<string> problems)
    {
        var options = new ServerOptions();
        foreach (var setting in SettingList.All)
        {
            var given = find(setting);
            try
            {
                var text = given is null || (setting.ZeroIsDefault && given.Text == "0") ? setting.Default : given.Text;
                options = setting.Apply(options, text);
                options = given is null ? options : setting.IfGiven(options);
            }
            catch (SettingException problem)
            {
                problems.Add($"{given?.Origin}: {problem.Message}");
            }
        }

        return options;
    }

    /// <summary>Returns the variables that look like settings, but are none.</summary>
    public static IEnumerable<string> FindUnknownVariables(IEnumerable<string> variables) =>
        from prefix in new[] { OwnPrefix, EtcdPrefix }
        from variable in variables.Except(KnownVariables)
        where variable.StartsWith(prefix, StringComparison.Ordinal) && !Variables.IsOfService(variable)
        select variable;

    /// <summary>Typographic quotes stay in a value, and so do all quotes in a container's arguments.</summary>
    private static string? DescribeLeadingQuote(string directory) => directory is ['\'' or '"' or '\u2018' or '\u201C' or '\u201E', ..]
        ? $"The data directory begins with a quote, so it is {Path.GetFullPath(directory)}. If you meant another one, stop the member, "
            + "and remove the quotes"
        : null;

    private static (string? Path, bool IsOwn) FindFile(FlagParser flags, Func<string, string?> environment) =>
        (flags.ConfigFile is [_, ..] ? flags.ConfigFile : Variables.Read(environment, $"{OwnPrefix}CONFIG_FILE")) is [_, ..] own
            ? (own, true)
            : (Variables.Read(environment, $"{EtcdPrefix}CONFIG_FILE"), false);

    private static GivenValue? Find(string name, params Dictionary<string, GivenValue>[] sources) =>
        sources.Select(source => source.GetValueOrDefault(name)).FirstOrDefault(value => value is { Text.Length: > 0 });

    private static Dictionary<string, GivenValue> ReadVariables(string prefix, Func<string, string?> environment) =>
        (from setting in SettingList.All
         from variable in setting.Names.Select(name => Setting.ToVariable(prefix, name))
         let value = Variables.Read(environment, variable)
         where value is not null
         select (setting.Name, new GivenValue(value, variable))).DistinctBy(pair => pair.Name).ToDictionary();
}
