// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>Builds the prefixes of the layout in <c>docs/explanation/backups.md</c>. Each prefix ends with a slash.</summary>
internal static partial class ObjectNames
{
    public const string Manifest = "manifest.json";
    public const string Marker = "verification.json";
    public const string Head = "head.json";
    public const string DataPrefix = "data-";

    public static string GetPrefix(params IEnumerable<string> components) => string.Concat(components.Select(component =>
        IsComponent(component)
            ? component + "/"
            : throw new AgentException(
                AgentFailureReason.InvalidTask, $"Invalid name '{component}': expected letters, digits, dots and hyphens.")));

    public static string GetPrefix(BackupLocation backup) => GetBackupsPrefix(backup.Cluster) + GetPrefix(backup.BackupId);

    public static string GetBackupsPrefix(ClusterLocation cluster) => GetPrefix(cluster.Namespace, cluster.Name, cluster.ClusterId, "full");

    public static string GetLogPrefix(ClusterLocation cluster) => GetPrefix(cluster.Namespace, cluster.Name, cluster.ClusterId, "log");

    public static string GetChainPrefix(ClusterLocation cluster, ulong chain) => $"{GetLogPrefix(cluster)}{chain:D20}/";

    /// <summary>Returns the backup to which an object belongs, or null if the object is not part of a backup.</summary>
    public static BackupLocation? FindBackup(string name) =>
        name.Split('/') is [_, _, _, _, { Length: <= BackupLocation.IdLengthMax }, _] components && components.All(IsComponent)
            ? BackupLocation.TryParse(name[..name.LastIndexOf('/')])
            : null;

    /// <summary>Returns the folder of the history to which an object belongs, or null if it belongs to none.</summary>
    public static ClusterLocation? FindFolder(string name) =>
        name.Split('/') is [var @namespace, var cluster, var id, "full" or "log", _, _] components && components.All(IsComponent)
            ? new(@namespace, cluster, id)
            : null;

    public static bool IsManifest(string name) => Path.GetFileName(name) == Manifest && FindBackup(name) is not null;

    public static bool IsComponent(string text) => Component().IsMatch(text);

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9.-]*\z")]
    private static partial Regex Component();
}
