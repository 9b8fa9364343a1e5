// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Raft.Client.Connections;
using Raft.KeyValue.Auth;
using Raft.Protocol.V1;
using Raft.Server.Settings;
using Raft.Serving;

namespace Raft.Server.Calls.Authentication;

/// <summary>
/// Issues and validates JSON Web Tokens (etcd: <c>--auth-token=jwt</c>) with the claims <c>username</c>, <c>revision</c> (the auth
/// revision) and <c>exp</c>. Members do not store these tokens, so a token cannot be revoked. However, the store rejects a token whose
/// <c>stamp</c> is not that of the user's password. Without that claim, it rejects tokens from before the last change to users or roles.
/// </summary>
internal sealed class SignedTokens : ITokens
{
    private const string UserClaim = "username";
    private const string RevisionClaim = "revision";
    private const string StampClaim = "stamp";

    private static readonly Status CannotIssue = new(StatusCode.Unknown, "auth: token signing attempted with verify-only key");

    private readonly JsonWebTokenHandler _handler = new() { SetDefaultTimesOnTokenCreation = false };
    private readonly TokenSettings _settings;
    private readonly TokenValidationParameters _validation;
    private readonly TokenValidationParameters _timelessValidation;
    private readonly SigningCredentials? _credentials;
    private readonly TimeProvider _time;

    /// <exception cref="CannotStartException">The key files cannot be used.</exception>
    public SignedTokens(TokenSettings settings, TimeProvider time)
    {
        _settings = settings;
        _time = time;
        SecurityKey key;
        try
        {
            key = ReadKey(settings);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new CannotStartException($"cannot use the keys of --auth-token with {settings.SignMethod}: {error.Message}");
        }

        _credentials = settings.PrivateKeyFile.Length > 0 ? new SigningCredentials(key, settings.SignMethod) : null;
        _validation = new TokenValidationParameters
        {
            ValidateIssuer = false,
            ValidateAudience = false,
            RequireExpirationTime = false,
            ClockSkew = TimeSpan.Zero,
            ValidAlgorithms = [settings.SignMethod],
            IssuerSigningKey = key,
        };
        _timelessValidation = _validation.Clone();
        _timelessValidation.ValidateLifetime = false;
        if (CanIssue)
        {
            VerifyKey();
        }
    }

    /// <summary>Whether this member can create tokens. With only a public key, it can only verify tokens from another issuer.</summary>
    private bool CanIssue => _credentials is not null;

    /// <summary>A weakness of the key, or null.</summary>
    public string? Warning { get; private set; }

    public IssuedToken Issue(AuthState auth, string user)
    {
        if (!CanIssue)
        {
            throw new RpcException(CannotIssue);
        }

        return new(Sign(user, auth.Revision, auth.FindPasswordStamp(user)), Grant: null);
    }

    public ValueTask<AuthIdentity?> IdentifyAsync(Node.Node node, string token) => new(ReadAsync(token));

    /// <summary>Only the token of another issuer must not have expired.</summary>
    public async ValueTask<AuthIdentity?> IdentifyRenewerAsync(ConcurrentStore store, string token)
    {
        if (await ReadAsync(token, _timelessValidation) is { HasPasswordStamp: true } issued)
        {
            return issued;
        }

        // With a stamp, the stream outlasts the changes of other users.
        var foreign = await ReadAsync(token);
        var auth = store.Auth;
        if (foreign?.AuthRevision >= auth.Revision && auth.FindPasswordStamp(foreign.User) is { } stamp)
        {
            foreign.PasswordStamp = stamp;
        }

        return foreign;
    }

    /// <summary>The library validates a token synchronously, because its key is local.</summary>
    public string? FindUser(ConcurrentStore store, string token) =>
        ReadAsync(token) is { IsCompletedSuccessfully: true } read ? read.Result?.User : null;

    public void MarkUsed(ConcurrentStore store, string token)
    {
        // The expiry is part of the signed text.
    }

    /// <summary>Creates a token for a user.</summary>
    /// <param name="user">The user, whose password has been verified.</param>
    /// <param name="revision">The auth revision at which the password was verified.</param>
    /// <param name="passwordStamp">Identifies the password.</param>
    public string Sign(string user, ulong revision, ulong? passwordStamp = null)
    {
        var claims = new Dictionary<string, object> { [UserClaim] = user, [RevisionClaim] = (long)revision };
        if (passwordStamp is { } stamp)
        {
            claims[StampClaim] = stamp.ToString(CultureInfo.InvariantCulture);
        }

        var expires = (_time.GetUtcNow() + _settings.Ttl).UtcDateTime;
        return _handler.CreateToken(new SecurityTokenDescriptor { Claims = claims, Expires = expires, SigningCredentials = _credentials });
    }

    /// <summary>Returns the user that a token belongs to, or null if the token is invalid or has expired.</summary>
    public Task<AuthIdentity?> ReadAsync(string token) => ReadAsync(token, _validation);

    private async Task<AuthIdentity?> ReadAsync(string token, TokenValidationParameters validation)
    {
        var result = await _handler.ValidateTokenAsync(token, validation);
        if (!result.IsValid || !result.Claims.TryGetValue(UserClaim, out var user) || user is not string name
            || FindNumber(RevisionClaim) is not { } revision)
        {
            return null;
        }

        return FindNumber(StampClaim) is > 0 and { } stamp
            ? new() { User = name, AuthRevision = revision, PasswordStamp = stamp }
            : new() { User = name, AuthRevision = revision };

        ulong? FindNumber(string claim) => result.Claims.TryGetValue(claim, out var value) && ulong.TryParse(
            Convert.ToString(value, CultureInfo.InvariantCulture), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
    }

    /// <summary>Issues a test token at startup, because the key length is not validated until the key is used for signing.</summary>
    private void VerifyKey()
    {
        try
        {
            Sign("", 0);
        }
        catch (Exception error)
            when (error is ArgumentException or NotSupportedException or InvalidOperationException or CryptographicException)
        {
            throw new CannotStartException($"cannot use the keys of --auth-token with {_settings.SignMethod}: {error.Message}");
        }
    }

    private SecurityKey ReadKey(TokenSettings settings) => settings.SignMethod[..2] switch
    {
        "HS" => ReadSecret(settings),
        "ES" => new ECDsaSecurityKey(ReadKey(settings, ECDsa.Create, static certificate => certificate.GetECDsaPublicKey())),
        _ => new RsaSecurityKey(ReadKey(settings, RSA.Create, static certificate => certificate.GetRSAPublicKey())),
    };

    private SymmetricSecurityKey ReadSecret(TokenSettings settings)
    {
        var secret = File.ReadAllBytes(settings.PrivateKeyFile);
        var hashBytes = int.Parse(settings.SignMethod[2..], CultureInfo.InvariantCulture) / 8;
        var remedy = $"create one with: openssl rand -hex {hashBytes}";
        if (secret.AsSpan().Trim("\0 \t\r\n\uFEFF"u8).IsEmpty)
        {
            throw new ArgumentException($"the secret is empty; {remedy}");
        }

        if (secret.Length < hashBytes)
        {
            // The library refuses a short key. HMAC pads its key with zeros (RFC 2104), so this does not change the signatures.
            Warning = $"The secret of --auth-token is shorter than the {hashBytes} bytes that {settings.SignMethod} calls for; {remedy}";
            Array.Resize(ref secret, hashBytes);
        }

        return new(secret);
    }

    /// <summary>Returns the private key if there is one, otherwise the public key.</summary>
    private static TKey ReadKey<TKey>(TokenSettings settings, Func<TKey> create, Func<X509Certificate2, TKey?> ofCertificate)
        where TKey : AsymmetricAlgorithm
    {
        TKey? privateKey = null, publicKey = null;
        if (settings.PrivateKeyFile.Length > 0)
        {
            privateKey = create();
            var pem = PemText.Read(settings.PrivateKeyFile);
            privateKey.ImportFromPem(PemText.FindBlock(pem, "PRIVATE KEY") ?? pem);
        }

        if (settings.PublicKeyFile.Length > 0)
        {
            publicKey = ReadPublicKey(PemText.Read(settings.PublicKeyFile), create, ofCertificate);
        }

        if (privateKey is not null && publicKey is not null
            && !privateKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(publicKey.ExportSubjectPublicKeyInfo()))
        {
            throw new ArgumentException("the public key does not match the private key");
        }

        return privateKey ?? publicKey!;
    }

    private static TKey ReadPublicKey<TKey>(string pem, Func<TKey> create, Func<X509Certificate2, TKey?> ofCertificate)
        where TKey : AsymmetricAlgorithm
    {
        if (pem.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal))
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            return ofCertificate(certificate) ?? throw new ArgumentException("the certificate has the wrong key type");
        }

        var key = create();
        key.ImportFromPem(PemText.FindBlock(pem, "PUBLIC KEY") ?? pem);
        return key;
    }
}
