// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Settings;

namespace Raft.Server.Settings;

/// <summary>
/// Parses flags as Go's flag package does: with one or two dashes, and the last repetition wins. System.CommandLine does neither, and
/// cannot distinguish an empty value from a missing one.
/// </summary>
internal sealed class FlagParser
{
    public FlagParser(IEnumerable<string> arguments, List<string> problems)
    {
        var rest = new Queue<string>(arguments.SelectMany(argument =>
            argument is ['@', _, ..] ? ReadResponseFile(argument[1..], problems) : [argument]));
        while (rest.TryDequeue(out var argument) && argument != "--")
        {
            if (Read(argument, rest) is { } problem)
                problems.Add(problem);
        }

        problems.AddRange(rest.Select(argument => $"unexpected argument '{argument}' after --"));
    }

    /// <summary>The values by the name of their setting. They can be empty.</summary>
    public Dictionary<string, GivenValue> Values { get; } = [];

    public string? ConfigFile { get; private set; }

    public bool WantsHelp { get; private set; }

    public bool WantsVersion { get; private set; }

    /// <summary>Returns the arguments in a file that was given as <c>@FILE</c>.</summary>
    private static List<string> ReadResponseFile(string path, List<string> problems)
    {
        try
        {
            return FlagFile.Read(path, problems);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problems.Add($"cannot read the flags in '{path}': {error.Message}");
            return [];
        }
    }

    private string? Read(string argument, Queue<string> rest)
    {
        if (argument is "gateway")
            return "there is no command 'gateway'; etcd's own gateway can connect to this server";
        if (argument is "grpc-proxy")
            return "there is no command 'grpc-proxy'; etcd's own can connect to this server, but renews no leases with authentication";
        if (argument is not ['-', _, ..])
            return $"unexpected argument '{argument}': expected --flag=value, or the command put, get, history, tenants or snapshot";

        var parts = argument[(argument[1] == '-' ? 2 : 1)..].Split(['=', ':'], 2);
        var (name, value) = (parts[0], parts.ElementAtOrDefault(1));
        WantsHelp |= name is "help" or "h" or "?";
        WantsVersion |= name == "version" && SettingValues.TryFlag(value ?? "") != false;
        if (name is "help" or "h" or "?" or "version")
            return null;

        var setting = SettingList.Find(name);
        var isBoolean = setting is { IsBoolean: true };
        if (value is null && rest.TryPeek(out var next)
            && (isBoolean ? SettingValues.TryFlag(next) is not null : next is not ['-', '-', ..]))
            value = rest.Dequeue();
        if (setting is null && name != "config-file")
            return $"unknown flag --{name}";

        // As in the releases, an empty switch is on. An unset shell variable must not start a recovery, though.
        if (isBoolean ? value is "" && name == "force-new-cluster" : value is null)
            return $"--{name} needs a value";

        var text = isBoolean && string.IsNullOrEmpty(value) ? "true" : value!;
        if (setting is null)
            ConfigFile = text;
        else
            Values[setting.Name] = new GivenValue(text, $"--{name}");
        return null;
    }
}
