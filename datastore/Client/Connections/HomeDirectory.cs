// SPDX-License-Identifier: Apache-2.0

namespace Raft.Client.Connections;

/// <summary>.NET looks for certificate stores in the user's home directory, and fails at each use of TLS if the user has none.</summary>
public static class HomeDirectory
{
    /// <summary>Gives such a user a home that does not exist. In a writable one, another user could plant trusted certificates.</summary>
    public static void ProvideIfMissing()
    {
        var isUnset = string.IsNullOrEmpty(Environment.GetEnvironmentVariable("HOME"));
        var found = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
        if (isUnset && found is "" or "/")
            Environment.SetEnvironmentVariable("HOME", "/nonexistent");
    }
}
