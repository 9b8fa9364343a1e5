// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Client.Settings;

/// <summary>Reads environment variables. A shell leaves a file's carriage returns in them, and Docker leaves the quotes.</summary>
public static partial class Variables
{
    /// <summary>Returns the value to use, or null if the variable is unset or empty.</summary>
    public static string? Read(Func<string, string?> environment, string name) =>
        SettingText.Clean(FindExact(environment, name) ?? "") is [_, ..] text ? text : null;

    /// <summary>Describes the variables whose quotes are part of an existing path.</summary>
    public static IEnumerable<string> FindQuotedPaths(Func<string, string?> environment, IEnumerable<string> names) =>
        from name in names
        let problem = QuotedPath.FindProblem(FindExact(environment, name))
        where problem is not null
        select $"{name}: {problem}";

    /// <summary>Returns the unchanged value. The name in the first line of a file can begin with its byte order mark.</summary>
    public static string? FindExact(Func<string, string?> environment, string name) =>
        environment(name) ?? environment(SettingText.ByteOrderMark + name);

    /// <summary>Whether Kubernetes sets such a variable for a Service, as it does ETCD_SERVICE_HOST and ETCD_PORT_2379_TCP.</summary>
    public static bool IsOfService(string name) => ServiceLink().IsMatch(name);

    [GeneratedRegex("_(SERVICE_HOST$|SERVICE_PORT|PORT$|PORT_[0-9])")]
    private static partial Regex ServiceLink();
}
