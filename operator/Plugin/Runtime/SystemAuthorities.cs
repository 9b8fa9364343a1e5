// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>
/// Keeps OpenSSL from parsing all CAs of the system at the first handshake, which is a large part of a short command. The plugin trusts
/// only the CA of a cluster, and kubectl makes all other connections.
/// </summary>
internal static class SystemAuthorities
{
    private static readonly (string Name, string? Value)[] Original =
        [.. ((string[])["SSL_CERT_FILE", "SSL_CERT_DIR"]).Select(name => (name, Environment.GetEnvironmentVariable(name)))];

    /// <summary>Call this before any other thread reads the environment.</summary>
    public static void Skip()
    {
        foreach (var (name, _) in OperatingSystem.IsLinux() ? Original : [])
            _ = SetVariable(name, "/dev/null", overwrites: 1);
    }

    public static void RestoreFor(ProcessStartInfo child)
    {
        foreach (var (name, value) in Original)
        {
            if (value is null)
                child.Environment.Remove(name);
            else
                child.Environment[name] = value;
        }
    }

    /// <summary>.NET's own method does not change the variables that native libraries see.</summary>
    [DllImport("libc", EntryPoint = "setenv", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    private static extern int SetVariable(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string name, [MarshalAs(UnmanagedType.LPUTF8Str)] string value, int overwrites);
}
