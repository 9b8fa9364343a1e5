// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Net.Security;
using System.Security.Authentication;
using Raft.Client.Settings;

namespace Raft.Server.Settings;

/// <summary>Parses the values of settings. Each method throws <see cref="SettingException"/> for an invalid value.</summary>
internal static class SettingValues
{
    /// <summary>
    /// Parses listen URLs. As in etcd, the host must be an IP address or localhost, because the addresses that a host name resolves to can
    /// change.
    /// </summary>
    public static Uri[] ListenUrls(string text, bool allowsUnix = false)
    {
        var urls = Urls(text, allowsUnix).DistinctBy(Canonical).ToArray();
        return Array.Find(urls, url => url.HostNameType is UriHostNameType.Dns && url.Host != "localhost") is { } named
            ? throw new SettingException($"invalid host '{named.Host}' in '{named.OriginalString}': expected an IP address or localhost")
            : urls;
    }

    public static Uri[] Urls(string text, bool allowsUnix = false) =>
        [.. text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(url => Url(url, allowsUnix))];

    public static Uri Url(string text, bool allowsUnix = false)
    {
        if (allowsUnix && text.StartsWith("unix://", StringComparison.Ordinal) && text["unix://".Length..] is [_, ..] path)
        {
            return new Uri($"unix://{Path.GetFullPath(path)}");
        }

        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
        {
            throw new SettingException($"invalid URL '{text}': expected http://host:port or https://host:port");
        }

        if (url.AbsolutePath != "/" || url.Query.Length > 0)
        {
            throw new SettingException($"invalid URL '{text}': expected http://host:port or https://host:port without a path");
        }

        return HasPort(url)
            ? url
            : throw new SettingException($"invalid URL '{text}': expected a port, as in {text.TrimEnd('/')}:2379");
    }

    public static string[] Origins(string text) =>
        [.. Names(text).Select(origin =>
            origin == "*"
                || (Uri.TryCreate(origin, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" && url.PathAndQuery == "/")
                ? origin.TrimEnd('/')
                : throw new SettingException($"invalid origin '{origin}': expected *, http://host or https://host:port"))];

    public static (string, string)[] Cluster(string text) =>
        [.. text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(part =>
        {
            var equals = part.IndexOf('=', StringComparison.Ordinal);
            return equals > 0
                ? (part[..equals], Canonical(Url(part[(equals + 1)..])))
                : throw new SettingException($"invalid member '{part}': expected NAME=http://host:2380");
        })];

    /// <summary>Whether the URL ends with a port. <see cref="Uri"/> does not distinguish a default port from a missing one.</summary>
    public static bool HasPort(Uri url) =>
        ushort.TryParse(Canonical(url).Split(':')[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port == url.Port;

    /// <summary>Returns the URL without the trailing slash that <see cref="Uri"/> adds, because URLs are compared as text.</summary>
    public static string Canonical(Uri url) => url.OriginalString.TrimEnd('/');

    /// <summary>
    /// Parses a list of names. Rejects a value that contains only separators, because the resulting empty list would silently allow every
    /// name.
    /// </summary>
    public static string[] Names(string text) =>
        text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } names
            ? names
            : text.Length == 0 ? [] : throw new SettingException($"invalid list '{text}': expected at least one name");

    public static string[] HostNames(string text) =>
        [.. Names(text).Select(name => Uri.CheckHostName(name) is UriHostNameType.Dns or UriHostNameType.IPv4 or UriHostNameType.IPv6
            ? name
            : throw new SettingException($"invalid name '{name}': expected a host name or an IP address"))];

    public static ulong[] ClusterIds(string text) =>
        [.. Names(text).Select(name => ulong.TryParse(name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
            ? id
            : throw new SettingException($"invalid cluster ID '{name}': expected 1 to 16 hexadecimal digits"))];

    public static TimeSpan Milliseconds(string text) => NumberOrDuration(text, TimeSpan.FromMilliseconds(1));

    /// <summary>Parses either a plain number in the given unit (etcd's format) or a duration.</summary>
    public static TimeSpan NumberOrDuration(string text, TimeSpan unit) =>
        text.All(char.IsAsciiDigit) && text.Length > 0 ? Number(text, 1, int.MaxValue) * unit : Duration(text, unit);

    public static TimeSpan Duration(string text, TimeSpan min) => GoDuration.TryParse(text) is { } duration && duration >= min
        ? duration
        : throw new SettingException(
            $"invalid duration '{text}': expected at least {min.TotalMilliseconds}ms, in the units ms, s, m or h, such as 90s or 1h30m");

    public static long Number(string text, long min, long max) =>
        ParseInteger(text) is { } number && number >= min && number <= max
            ? number
            : throw new SettingException($"invalid number '{text}': expected {min} to {max}");

    public static bool Flag(string text) => TryFlag(text) ?? throw new SettingException($"invalid value '{text}': expected true or false");

    /// <summary>Parses a Boolean value in the forms that Go accepts.</summary>
    public static bool? TryFlag(string text) => text switch
    {
        "1" or "t" or "T" or "true" or "True" or "TRUE" => true,
        "0" or "f" or "F" or "false" or "False" or "FALSE" => false,
        _ => null,
    };

    public static T Choice<T>(string text)
        where T : struct, Enum =>
        Enum.GetNames<T>().Contains(text.Trim(), StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<T>(text, ignoreCase: true)
            : throw new SettingException(
                $"invalid value '{text}': expected {string.Join(" or ", Enum.GetNames<T>().Select(name => name.ToLowerInvariant()))}");

    /// <summary>Refuses a small number, which lacks its unit.</summary>
    public static long MemorySize(string text) => ByteSize.TryParse(text) is long bytes and (0 or >= 1_000_000)
        ? bytes
        : throw new SettingException($"invalid size '{text}': expected at least 1M, in bytes or with a unit, such as 512Mi or 2G");

    public static TimeSpan DurationOrZero(string text, TimeSpan min) =>
        GoDuration.TryParse(text) == TimeSpan.Zero ? TimeSpan.Zero : Duration(text, min);

    public static SslProtocols TlsVersion(string text) => text switch
    {
        "TLS1.2" => SslProtocols.Tls12,
        "TLS1.3" => SslProtocols.Tls13,
        _ => throw new SettingException($"invalid version '{text}': expected TLS1.2 or TLS1.3"),
    };

    /// <summary>Parses IANA names. Go also accepts the ChaCha20 suites without their hash.</summary>
    public static TlsCipherSuite[] CipherSuites(string text) =>
        [.. Names(text).Select(name => name.StartsWith("TLS_", StringComparison.Ordinal)
            && Enum.TryParse<TlsCipherSuite>(name.EndsWith("POLY1305", StringComparison.Ordinal) ? $"{name}_SHA256" : name, out var suite)
                ? suite
                : throw new SettingException($"unknown suite '{name}': expected a name such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"))];

    public static ServerOptions WithFeatureGate(ServerOptions options, string gate) => gate.Replace(" ", "").Split('=') switch
    {
        ["InitialCorruptCheck", var value] => options with { InitialCorruptCheck = Flag(value) },
        [var name, var value] when TryFlag(value) is not null => options.WithNotice($"The feature gate {name} has no effect here"),
        _ => throw new SettingException($"invalid gate '{gate}': expected NAME=true or NAME=false"),
    };

    public static string EtcdVersions => string.Join(" or ", EtcdVersion.All.Select(version => version.Server));

    public static EtcdVersion ReportedVersion(string text) =>
        EtcdVersion.Find(text) ?? throw new SettingException($"invalid version '{text}': expected {EtcdVersions}");

    /// <summary>Parses an integer with Go's prefixes and underscores. Unlike in Go, a leading zero does not mean octal.</summary>
    public static long? ParseInteger(string text)
    {
        try
        {
            return text.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant() switch
            {
                ['0', 'X', .. var digits] => checked((long)Convert.ToUInt64(digits, 16)),
                ['0', 'O', .. var digits] => checked((long)Convert.ToUInt64(digits, 8)),
                ['0', 'B', .. var digits] => checked((long)Convert.ToUInt64(digits, 2)),

                // Helm and other YAML writers print large numbers with an exponent.
                var digits => long.Parse(digits, NumberStyles.Float, CultureInfo.InvariantCulture),
            };
        }
        catch (Exception error) when (error is FormatException or OverflowException or ArgumentException)
        {
            return null;
        }
    }

    public static LogLevel Level(string text) => text.ToLowerInvariant() switch
    {
        "debug" => LogLevel.Debug,
        "info" => LogLevel.Information,
        "warn" or "warning" => LogLevel.Warning,
        "error" => LogLevel.Error,
        "dpanic" or "panic" or "fatal" => LogLevel.Critical,
        _ => throw new SettingException($"invalid value '{text}': expected debug, info, warn or error"),
    };
}
