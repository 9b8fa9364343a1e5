// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Settings;

/// <summary>
/// The auth token settings (etcd: <c>--auth-token</c>). Simple tokens are random and stored in the memory of each member. Signed tokens
/// (JSON Web Tokens, RFC 7519) contain the user name and are not stored.
/// </summary>
/// <param name="SignMethod">The name of the algorithm (RFC 7518), for example RS256. Empty for simple tokens.</param>
/// <param name="PublicKeyFile">The key file for verifying tokens. Required only if there is no private key.</param>
/// <param name="PrivateKeyFile">
/// The key file for signing and verifying tokens. For HS256, HS384 and HS512, it contains the shared secret.
/// </param>
/// <param name="Ttl">Validity period of a signed token.</param>
internal sealed record TokenSettings(string SignMethod, string PublicKeyFile, string PrivateKeyFile, TimeSpan Ttl)
{
    public static readonly TokenSettings Simple = new("", "", "", TimeSpan.Zero);

    private static readonly string[] SignMethods =
        ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "HS256", "HS384", "HS512"];

    public bool IsSigned => SignMethod.Length > 0;

    /// <exception cref="SettingException">The settings are invalid.</exception>
    public static TokenSettings Parse(string text)
    {
        var parts = text.Split(',');
        var values = new Dictionary<string, string>();
        foreach (var part in parts.Skip(1))
        {
            if (part.Split('=') is not [var name, var value] || !values.TryAdd(name, value))
            {
                throw new SettingException($"invalid option '{part}': expected NAME=VALUE, with each name only once");
            }
        }

        return parts[0] switch
        {
            "simple" when values.Count == 0 => Simple,
            "simple" => throw new SettingException("simple has no options"),
            "jwt" => Signed(values),
            _ => throw new SettingException($"invalid type '{parts[0]}': expected simple or jwt"),
        };
    }

    private static TokenSettings Signed(Dictionary<string, string> values)
    {
        string Take(string name) => values.Remove(name, out var value) ? value : "";

        var (method, publicKey, privateKey, ttl) = (Take("sign-method"), Take("pub-key"), Take("priv-key"), Take("ttl"));
        if (values.Count > 0)
        {
            throw new SettingException($"unknown options {string.Join(", ", values.Keys)}: expected sign-method, pub-key, priv-key or ttl");
        }

        if (!SignMethods.Contains(method))
        {
            throw new SettingException($"invalid sign-method '{method}': expected {string.Join(", ", SignMethods)}");
        }

        if (privateKey.Length == 0 && (publicKey.Length == 0 || method.StartsWith("HS", StringComparison.Ordinal)))
        {
            throw new SettingException(
                "priv-key is required. Only servers that verify the tokens of another issuer can omit it and specify pub-key instead, "
                + "except with HS256, HS384 and HS512.");
        }

        foreach (var file in new[] { publicKey, privateKey }.Where(file => file.Length > 0 && !File.Exists(file)))
        {
            throw new SettingException($"file '{file}' does not exist");
        }

        return new TokenSettings(method, publicKey, privateKey, ttl.Length == 0 ? TimeSpan.FromMinutes(5) : Duration(ttl));
    }

    private static TimeSpan Duration(string text) =>
        GoDuration.TryParse(text) is { TotalSeconds: >= 1 } ttl
            ? ttl
            : throw new SettingException($"invalid ttl '{text}': expected a duration of at least 1s, such as 90s or 1h30m");
}
