// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Processes;

/// <summary>
/// The etcd that the tests run: the binary that <c>RAFT_ETCD</c> points to, or else the etcd 3.5 that <c>operator/deploy/etcd.sh</c>
/// installs.
/// </summary>
public static class EtcdRelease
{
    private static readonly Lazy<Version> LazyVersion = new(ReadVersion);

    /// <exception cref="InvalidOperationException">etcd is not installed.</exception>
    public static string Server => Environment.GetEnvironmentVariable("RAFT_ETCD") is { Length: > 0 } path
        ? Path.GetFullPath(path)
        : ToolCache.GetPath("etcd-3.5/etcd", "operator/deploy/etcd.sh");

    /// <summary>The folder that also contains etcdctl and etcdutl.</summary>
    public static string Folder => Path.GetDirectoryName(Server)!;

    public static Version Version => LazyVersion.Value;

    public static bool IsAtLeast(int major, int minor) => Version >= new Version(major, minor);

    private static Version ReadVersion()
    {
        using var etcd = Process.Start(new ProcessStartInfo(Server, "--version") { RedirectStandardOutput = true })!;

        // The first line is like "etcd Version: 3.7.0-rc.0".
        return Version.Parse(etcd.StandardOutput.ReadToEnd().Split(' ', '-', '\n')[2]);
    }
}
