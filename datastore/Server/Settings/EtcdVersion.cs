// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Settings;

/// <summary>The release of etcd that a member reports, for clients that check it. The member serves the same API with each.</summary>
internal sealed record EtcdVersion(Version Release)
{
    public static EtcdVersion Latest { get; } = new(new Version(3, 7, 1));

    /// <summary>The releases that a member can report.</summary>
    public static IReadOnlyList<EtcdVersion> All { get; } = [new(new Version(3, 5, 30)), Latest];

    public string Server => Release.ToString();

    /// <summary>The version without its patch number, such as 3.7.</summary>
    public string Minor => Release.ToString(fieldCount: 2);

    /// <summary>The version of the cluster and of its storage, such as 3.7.0.</summary>
    public string Cluster => $"{Minor}.0";

    public static EtcdVersion? Find(string? text) => All.FirstOrDefault(version => version.Server == text);

    /// <summary>etcd accepts only the previous minor version. Here, the targets of all reported releases stay valid.</summary>
    public bool CanDowngradeTo(long major, long minor) =>
        major == Release.Major && minor >= All[0].Release.Minor - 1 && minor < Release.Minor;
}
