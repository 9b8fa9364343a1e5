// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Settings;

/// <summary>A setting that can be specified as a flag, an environment variable or a configuration file key.</summary>
/// <param name="Name">The flag name without the leading dashes.</param>
/// <param name="Default">The value used if the setting is not specified.</param>
/// <param name="Description">The description in <c>--help</c> and in the reference.</param>
/// <param name="Apply">Parses the value and adds it to the options.</param>
internal sealed record Setting(string Name, string Default, string Description, Func<ServerOptions, string, ServerOptions> Apply)
{
    /// <summary>The names of the setting in other releases of etcd, or in its configuration file.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    public IEnumerable<string> Names => Aliases.Prepend(Name);

    /// <summary>Whether the flag needs no value.</summary>
    public bool IsBoolean { get; init; } = Default is "true" or "false";

    /// <summary>Whether a number in the configuration file means nanoseconds.</summary>
    public bool IsDuration => Default != "0" && GoDuration.TryParse(Default) is not null;

    /// <summary>Whether 0 selects the default, as in etcd.</summary>
    public bool ZeroIsDefault { get; init; }

    /// <summary>A further effect after <see cref="Apply"/>, which the default does not have.</summary>
    public Func<ServerOptions, ServerOptions> IfGiven { get; init; } = static options => options;

    /// <summary>False for the settings in <see cref="EtcdOnlySettings"/>.</summary>
    public bool IsImplemented { get; init; } = true;

    public static string ToVariable(string prefix, string name) => prefix + name.ToUpperInvariant().Replace('-', '_');
}

/// <summary>A value, and the flag, variable or line that has supplied it.</summary>
internal sealed record GivenValue(string Text, string Origin);

/// <summary>Thrown when a setting has an invalid value. The message describes the valid values.</summary>
internal sealed class SettingException(string message) : Exception(message);
