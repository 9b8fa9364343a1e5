// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Raft.Operator.Host.Options;

/// <summary>
/// Parses the command line. Each flag also has an environment variable, for example RAFT_OPERATOR_LEADER_ELECTION for --leader-election.
/// Flags take precedence. The error for an invalid value names the flag or variable that supplied it.
/// </summary>
internal static class CommandLine
{
    private static readonly Option<string?> Namespace = Flag<string?>(
        "--namespace", "namespace to watch; default: all namespaces", _ => null, text => text);

    private static readonly Option<bool> LeaderElection = Flag(
        "--leader-election", "reconcile only while this replica holds the lease", _ => true, bool.Parse);

    private static readonly Option<string> LeaseNamespace = Flag(
        "--lease-namespace", "namespace of the lease; default: the namespace of the pod", _ => PodNamespace(), text => text);

    private static readonly Option<string> Identity = Flag(
        "--identity", "unique name of this replica in the lease; default: the host name", _ => Environment.MachineName, text => text);

    private static readonly Option<TimeSpan> Resync = Flag(
        "--resync", "interval at which each cluster is reconciled even without changes, as hours:minutes:seconds",
        _ => TimeSpan.FromMinutes(10),
        text => Check(
            TimeSpan.Parse(text, CultureInfo.InvariantCulture), period => period >= TimeSpan.FromSeconds(1), "at least 00:00:01"));

    private static readonly Option<int> Parallel = Flag(
        "--parallel", "maximum number of clusters that are reconciled at the same time", _ => 32,
        text => Check(int.Parse(text, CultureInfo.InvariantCulture), count => count is >= 1 and <= 1000, "a number from 1 to 1000"));

    private static readonly Option<int> MaxRollingClusters = Flag(
        "--max-rolling-clusters", "maximum number of clusters whose pods are updated at the same time", _ => 5,
        text => Check(int.Parse(text, CultureInfo.InvariantCulture), count => count >= 1, "at least 1"));

    private static readonly Option<string?> AgentImage = Flag<string?>(
        "--agent-image", "image that runs backups, restores and mirrors; without it, these features are disabled", _ => null, text => text);

    private static readonly Option<string> AgentPullPolicy = Flag(
        "--agent-image-pull-policy", "when nodes pull the agent image: Always, IfNotPresent or Never", _ => "IfNotPresent",
        text => Check(text, policy => policy is "Always" or "IfNotPresent" or "Never", "Always, IfNotPresent or Never"));

    private static readonly Option<Uri> Listen = Flag(
        "--listen", "address for health checks and metrics", _ => new Uri("http://[::]:8080"),
        text => Check(new Uri(text), address => address.Scheme == "http", "a URL such as http://[::]:8080"));

    private static readonly Option<LogLevel> Level = Flag(
        "--log-level", "minimum level of log messages: debug, information, warning or error", _ => LogLevel.Information,
        text => Check(Enum.Parse<LogLevel>(text, ignoreCase: true), Enum.IsDefined, "debug, information, warning or error"));

    private static readonly Option<bool> Json = Flag("--log-json", "write log messages as JSON", _ => true, bool.Parse);

    private static readonly Option<DirectoryInfo> Repository = new("--repository")
    {
        Description = "repository root directory",
        Required = true,
    };

    /// <summary>Parses the arguments, executes the command and returns the exit code.</summary>
    public static Task<int> RunAsync(
        string[] arguments, Func<OperatorOptions, CancellationToken, Task<int>> run, Func<DirectoryInfo, int> generate)
    {
        var crds = new Command("crds", "Writes the CustomResourceDefinitions and the chart files that depend on them.") { Repository };
        crds.SetAction(result => generate(result.GetRequiredValue(Repository)));
        var root = new RootCommand("Runs the operator for RaftClusters.")
        {
            Namespace, LeaderElection, LeaseNamespace, Identity, Resync, Parallel, MaxRollingClusters, AgentImage, AgentPullPolicy,
            Listen, Level, Json, crds,
        };
        root.SetAction((result, cancellationToken) => run(CreateOptions(result), cancellationToken));
        return root.Parse(arguments).InvokeAsync();
    }

    private static OperatorOptions CreateOptions(ParseResult result) => new()
    {
        Namespace = result.GetValue(Namespace) is { Length: > 0 } name ? name : null,
        LeaderElection = result.GetValue(LeaderElection),
        LeaseNamespace = result.GetValue(LeaseNamespace)!,
        OwnNamespace = PodNamespace(),
        Identity = result.GetValue(Identity)!,
        Resync = result.GetValue(Resync),
        Parallel = result.GetValue(Parallel),
        MaxRollingClusters = result.GetValue(MaxRollingClusters),
        AgentImage = result.GetValue(AgentImage) is { Length: > 0 } image ? new(image, result.GetValue(AgentPullPolicy)!) : null,
        Listen = result.GetValue(Listen)!,
        LogLevel = result.GetValue(Level),
        LogJson = result.GetValue(Json),
    };

    private static Option<T> Flag<T>(string name, string description, Func<ArgumentResult, T> defaultValue, Func<string, T> parse)
    {
        var variable = $"RAFT_OPERATOR_{name[2..].Replace('-', '_').ToUpperInvariant()}";
        return new Option<T>(name)
        {
            Description = $"{description} ({variable})",
            Arity = typeof(T) == typeof(bool) ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
            CustomParser = result => Parse(result, name, result.Tokens.Count == 0 ? "true" : result.Tokens[0].Value),
            DefaultValueFactory = result => Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
                ? Parse(result, variable, text)!
                : defaultValue(result),
        };

        T? Parse(ArgumentResult result, string source, string text)
        {
            try
            {
                return parse(text);
            }
            catch (Exception error) when (error is FormatException or OverflowException or ArgumentException)
            {
                result.AddError($"invalid value '{text}' for {source}: {error.Message}");
                return default;
            }
        }
    }

    private static T Check<T>(T value, Func<T, bool> isValid, string expected) =>
        isValid(value) ? value : throw new FormatException($"expected {expected}");

    private static string PodNamespace()
    {
        const string path = "/var/run/secrets/kubernetes.io/serviceaccount/namespace";
        return File.Exists(path) ? File.ReadAllText(path).Trim() : "default";
    }
}
