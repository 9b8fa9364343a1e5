// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Security.Cryptography;

namespace Raft.Agent.Layout;

/// <summary>The ID of a backup that the command line takes. It begins with the time of the backup's start.</summary>
internal static class TimedBackupId
{
    private const string TimeFormat = "yyyyMMdd-HHmmss";

    public static string Create(DateTime utcNow) =>
        $"{utcNow.ToString(TimeFormat, CultureInfo.InvariantCulture)}-{RandomNumberGenerator.GetHexString(6, lowercase: true)}";

    /// <summary>Returns null for another kind of ID.</summary>
    public static DateTimeOffset? FindTime(string id)
    {
        var start = id[..Math.Min(id.Length, TimeFormat.Length)];
        return DateTimeOffset.TryParseExact(start, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;
    }
}
