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
    private readonly VariableOption _endpoints = new(prefix + endpoints.Name, variablePrefix, endpoints.Description);
    private readonly VariableOption _authority = new($"{prefix}cacert", variablePrefix, "File with the CA certificates of the members.");
    private readonly VariableOption _certificate = new($"{prefix}cert", variablePrefix, "File with the client certificate.");
    private readonly VariableOption _key = new($"{prefix}key", variablePrefix, "File with the key of the client certificate.");
    private readonly VariableOption _password = new($"{prefix}password", variablePrefix, "The user's password.");

    private readonly VariableOption _user =
        new($"{prefix}user", variablePrefix, "NAME or NAME:PASSWORD. A terminal asks for a missing password.");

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
        return new([.. urls], certificates, user)
        {
            HasEndpoints = Get(_endpoints) is not null,
            IsLoginTrimmed = new[] { _user, _password }.Any(flag => GetExact(flag) is { } used && used != GetUnchanged(flag)),
        };

        string? Get(VariableOption flag) => NullIfEmpty(parsed.GetValue(flag) ?? Variables.Read(environment, flag.Variable));

        string? GetExact(VariableOption flag) => NullIfEmpty(SettingText.CleanSecret(GetUnchanged(flag)));

        string GetUnchanged(VariableOption flag) => parsed.GetValue(flag) ?? Variables.FindExact(environment, flag.Variable) ?? "";

        static string? NullIfEmpty(string? text) => text is "" ? null : text;
    }

    private string AskForPassword()
    {
        if (Console.IsInputRedirected || Console.IsErrorRedirected)
        {
            throw new FormatException($"{_user.Name} needs a password: use NAME:PASSWORD, {_password.Name} or {_password.Variable}");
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
