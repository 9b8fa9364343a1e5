// SPDX-License-Identifier: Apache-2.0

namespace Raft.Client.Settings;

/// <summary>Any character can belong to a password, so only the cluster knows whether a line end or a quote does.</summary>
internal static class LoginReadings
{
    /// <summary>Returns the credentials as given, then without line ends, and then also without quotes. Readings can repeat.</summary>
    public static IEnumerable<(string User, string Password)> Of((string User, string Password) given)
    {
        var (user, password) = (SettingText.Clean(given.User), given.Password.TrimEnd('\r', '\n'));
        yield return given;
        yield return (user, password);
        yield return (user, SettingText.Clean(password));

        // The quotes around NAME:PASSWORD end up in both parts.
        if (user is ['"' or '\'', ..] && SettingText.Clean($"{user}:{password}").Split(':', 2) is [var name, var rest])
            yield return (name, rest);
    }
}
