// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Runtime.Versioning;

namespace Raft.Processes;

/// <summary>Runs Patroni with PostgreSQL.</summary>
[SupportedOSPlatform("linux")]
public static class Patroni
{
    /// <summary>Waits for two more cycles, so that one of them has started after this call.</summary>
    public static async Task WaitForRenewalAsync(ChildProcess patroni)
    {
        int Count() => patroni.Output.AsSpan().Count("the leader with the lock");
        var goal = Count() + 2;
        for (var waited = Stopwatch.StartNew(); Count() < goal; await Task.Delay(100))
        {
            if (waited.Elapsed > TimeSpan.FromMinutes(2))
                throw new TimeoutException($"Patroni has not renewed its lock:\n{patroni.RecentOutput}");
        }
    }

    /// <summary>Starts a primary that can log in as patroni, with the password secret. Terminate it to stop PostgreSQL.</summary>
    public static ChildProcess Start(DirectoryInfo folder, string scheme, IEnumerable<int> ports, string? authority, bool logsIn = true)
    {
        var (api, database) = (FreePort.Take(), FreePort.Take());
        var programs = Directory.GetDirectories("/usr/lib/postgresql").Max();
        folder.UnixFileMode |= UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
        if (authority is not null)
            File.Copy(authority, $"{folder}/ca.crt");
        File.WriteAllText($"{folder}/patroni.yml", $$"""
            scope: db
            name: first
            restapi: {listen: "127.0.0.1:{{api}}", connect_address: "127.0.0.1:{{api}}"}
            etcd3:
              hosts: {{string.Join(',', ports.Select(port => $"127.0.0.1:{port}"))}}
              use_proxies: true
              protocol: {{scheme}}
              cacert: {{folder}}/ca.crt
              {{(logsIn ? "username: patroni" : "")}}
              {{(logsIn ? "password: secret" : "")}}
            bootstrap:
              dcs: {loop_wait: 1}
              initdb: [no-sync]
            postgresql:
              listen: 127.0.0.1:{{database}}
              connect_address: 127.0.0.1:{{database}}
              bin_dir: {{programs}}/bin
              data_dir: {{folder}}/data
              pgpass: {{folder}}/pgpass
              parameters: {unix_socket_directories: {{folder}}, fsync: "off"}
              authentication: {superuser: {username: postgres}, replication: {username: replicator} }
            watchdog: {mode: "off"}
            """);

        // PostgreSQL refuses to run as root.
        foreach (var file in folder.GetFiles())
            file.UnixFileMode |= UnixFileMode.OtherRead;
        string[] user = Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] : [];
        return ChildProcess.Start("env", [$"--chdir={folder}", .. user, "patroni", "patroni.yml"]);
    }
}
