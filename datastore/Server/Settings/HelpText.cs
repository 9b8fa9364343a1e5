// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Server.Settings;

/// <summary>The output of <c>--help</c> and <c>--version</c>.</summary>
internal static class HelpText
{
    public static string Help =>
        $"""
        Runs a member of a Raft datastore with the etcd v3 API.

        Usage:
          Raft.Server [flags]
          Raft.Server put KEY VALUE
          Raft.Server get KEY
          Raft.Server snapshot --help
          Raft.Server tenants --help
          Raft.Server history --help
          Raft.Server --version

        Each flag can also be a variable: --data-dir as RAFT_DATA_DIR or ETCD_DATA_DIR. Flags of etcd that are not listed here cause a
        notice, or an error with the alternative.

          --config-file
              YAML file whose keys are the flag names, or etcd's configuration file.
        {string.Join('\n', SettingList.All.Where(setting => setting.IsImplemented).Select(Describe))}
        """;

    /// <summary>Scripts that start etcd parse its first line, or search for it.</summary>
    public static string DescribeVersion(EtcdVersion etcd) => Path.GetFileNameWithoutExtension(FindProgramName()) != "etcd"
        ? $"{ProductVersion.Own}\netcd Version: {etcd.Server}"
        : $"""
          etcd Version: {etcd.Server}
          Git SHA: none (Raft {ProductVersion.Own})
          Go Version: none ({RuntimeInformation.FrameworkDescription})
          Go OS/Arch: {Platform}/{(RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "arm64" : "amd64")}
          """;

    private static string Platform => OperatingSystem.IsMacOS() ? "darwin" : OperatingSystem.IsWindows() ? "windows" : "linux";

    private static string Describe(Setting setting) =>
        $"  --{setting.Name}{(setting.Default.Length > 0 ? $" [default: {setting.Default}]" : "")}\n      {setting.Description}";

    /// <summary>The runtime reports the program's path only with symbolic links resolved.</summary>
    private static string? FindProgramName() =>
        File.Exists("/proc/self/cmdline") ? File.ReadAllText("/proc/self/cmdline").Split('\0')[0] : Environment.ProcessPath;
}
