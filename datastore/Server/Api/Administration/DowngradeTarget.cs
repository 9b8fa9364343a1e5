// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;
using Raft.KeyValue;
using Raft.Server.Settings;

namespace Raft.Server.Api.Administration;

/// <summary>Parses the target version of a downgrade: either a full semantic version or MAJOR.MINOR, as in etcd.</summary>
internal static partial class DowngradeTarget
{
    /// <summary>Returns the version normalized to MAJOR.MINOR.0, or an error if it is not a valid target.</summary>
    public static (string Version, StoreError? Error) Parse(string text, EtcdVersion current)
    {
        var match = Pattern().Match(text);
        if (!match.Success || !IsNumber("major", out var major) || !IsNumber("minor", out var minor) || !IsNumber("patch", out _))
        {
            return ("", StoreError.WrongDowngradeVersion);
        }

        var version = string.Create(CultureInfo.InvariantCulture, $"{major}.{minor}.0");
        return (version, current.CanDowngradeTo(major, minor) ? null : StoreError.InvalidDowngradeTarget);

        bool IsNumber(string name, out long number)
        {
            number = 0;
            return !match.Groups[name].Success
                || long.TryParse(match.Groups[name].ValueSpan, NumberStyles.None, CultureInfo.InvariantCulture, out number);
        }
    }

    [GeneratedRegex(@"^(?<major>[0-9]+)\.(?<minor>[0-9]+)(\.(?<patch>[0-9]+)(-[0-9A-Za-z.-]*)?(\+[0-9A-Za-z.-]*)?)?\z")]
    private static partial Regex Pattern();
}
