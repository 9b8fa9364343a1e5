// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text;
using Raft.Client.Settings;

namespace Raft.Client.Commands;

/// <summary>etcdctl's connection flags and variables, or a copy of them for a further cluster.</summary>
/// <param name="prefix">Such as <c>source-</c>.</param>
/// <param name="variablePrefix">Precedes the name of a flag, with its prefix, in the name of its variable.</param>
/// <param name="endpoints">The name and the description of the flag with the URLs.</param>
public sealed class ConnectionOptions(string prefix, string variablePrefix, (string Name, string Description) endpoints)
{
    private readonly Option<string> _endpoints = Flag(prefix + endpoints.Name, variablePrefix, endpoints.Description);
    private readonly Option<string> _authority = Flag($"{prefix}cacert", variablePrefix, "File with the CA certificates of the members.");
    private readonly Option<string> _certificate = Flag($"{prefix}cert", variablePrefix, "File with the client certificate.");
    private readonly Option<string> _key = Flag($"{prefix}key", variablePrefix, "File with the key of the client certificate.");
    private readonly Option<string> _password = Flag($"{prefix}password", variablePrefix, "The user's password.");

    private readonly Option<string> _user =
        Flag($"{prefix}user", variablePrefix, "NAME or NAME:PASSWORD. A terminal asks for a missing password.");

    public static ConnectionOptions Etcdctl { get; } =
        new("", "ETCDCTL_", ("endpoints", "Comma-separated client URLs. Default: 127.0.0.1:2379."));

    public IEnumerable<Option> All => [.. WithoutLogin, _user, _password];

    public IEnumerable<Option> WithoutLogin => [_endpoints, _authority, _certificate, _key];

    /// <summary>Also reads the certificates once, so that a mistake in them is not reported as a failed connection.</summary>
    public ConnectionFlags Read(ParseResult parsed, Func<string, string?> environment)
    {
        var certificates = new ClientCertificates(Get(_authority), Get(_certificate), Get(_key));
        certificates.Read();
        var scheme = (certificates.AuthorityFile ?? certificates.CertificateFile) is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps;
        var endpoints = Get(_endpoints) ?? "127.0.0.1:2379";
        var urls =
            from text in endpoints.TrimEnd(',', ' ').Split(',', StringSplitOptions.TrimEntries)
            select MemberChannel.ParseUrl(text.Contains("://", StringComparison.Ordinal) ? text : $"{scheme}://{text}")
                ?? throw new FormatException($"invalid endpoint '{text}': expected HOST:PORT, or an http or https URL");

        // Quotes and spaces can belong to a password.
        (string, string)? user = (Get(_user) is null ? null : GetExact(_user), GetExact(_password)) switch
        {
            (null, _) => null,
            ({ } name, { } password) => (name, password),
            ({ } both, _) when both.Split(':', 2) is [var name, var password] => (name, password),
            ({ } name, _) => (name, AskForPassword()),
        };
        return new([.. urls], certificates, user) { HasEndpoints = Get(_endpoints) is not null };

        string? Get(Option<string> flag) => NullIfEmpty(parsed.GetValue(flag) ?? Variables.Read(environment, NameOf(flag)));

        string? GetExact(Option<string> flag) =>
            NullIfEmpty(SettingText.CleanSecret(parsed.GetValue(flag) ?? Variables.FindExact(environment, NameOf(flag)) ?? ""));

        string NameOf(Option<string> flag) => VariableOf(flag.Name[2..], variablePrefix);

        static string? NullIfEmpty(string? text) => text is "" ? null : text;
    }

    private static string VariableOf(string flag, string variablePrefix) => variablePrefix + flag.ToUpperInvariant().Replace('-', '_');

    private static Option<string> Flag(string name, string variablePrefix, string description) =>
        new($"--{name}") { Description = $"{description} Variable: {VariableOf(name, variablePrefix)}.", Recursive = true };

    private string AskForPassword()
    {
        if (Console.IsInputRedirected || Console.IsErrorRedirected)
        {
            throw new FormatException(
                $"{_user.Name} needs a password: use NAME:PASSWORD, {_password.Name} or {VariableOf(_password.Name[2..], variablePrefix)}");
        }

        Console.Error.Write("Password: ");
        var typed = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace)
                typed.Length = Math.Max(0, typed.Length - 1);
            else
                typed.Append(key.KeyChar);
        }

        Console.Error.WriteLine();
        return typed.ToString();
    }
}
