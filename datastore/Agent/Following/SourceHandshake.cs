// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Connections;

namespace Raft.Agent.Following;

/// <summary>
/// Tells a source that rejects the agent's TLS connections from one that is gone. Calls fail alike in both cases, but a forced promotion
/// is safe only in the second.
/// </summary>
internal static class SourceHandshake
{
    /// <summary>The preface of HTTP/2 with empty settings (RFC 9113, section 3.4). A server that accepts the client answers it.</summary>
    private static readonly byte[] Preface = [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0];

    /// <summary>Returns the cause if the member shows its certificate and either side then refuses. Otherwise, returns null.</summary>
    public static async Task<string?> FindRefusalAsync(MemberChannel member, CancellationToken stop)
    {
        if (member.Url.Scheme != Uri.UriSchemeHttps)
            return null;

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(SourceCluster.CallTimeout);
        var (tls, refusal) = Read(member);
        var (validate, hasShown) = (tls.RemoteCertificateValidationCallback, false);
        (tls.TargetHost, tls.ApplicationProtocols, tls.AllowTlsResume) = (member.Url.IdnHost, [SslApplicationProtocol.Http2], false);
        tls.RemoteCertificateValidationCallback = Validate;
        try
        {
            await using var stream = new SslStream(
                await HostDialer.ConnectAsync(member.Address ?? member.Url.IdnHost, member.Url.Port, limit.Token));
            await stream.AuthenticateAsClientAsync(tls, limit.Token);

            // With TLS 1.3, a client learns only afterwards that its certificate was rejected.
            await stream.WriteAsync(Preface, limit.Token);
            await stream.ReadExactlyAsync(new byte[1], limit.Token);
            return null;
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            return hasShown && !limit.IsCancellationRequested
                ? $"the source at {member.Url.Authority} is running, but {refusal ?? DescribeRejection(tls, error)}. Correct the agent's "
                    + "certificates for the source; they are read again without a restart"
                : null;
        }

        bool Validate(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
        {
            hasShown = certificate is not null;
            try
            {
                if (refusal is null && !(validate?.Invoke(sender, certificate, chain, errors) ?? errors == SslPolicyErrors.None))
                    refusal = $"the agent does not trust its certificate ({errors})";
            }
            catch (AuthenticationException invalid)
            {
                refusal = $"the agent does not trust it. {invalid.Message.TrimEnd('.')}";
            }

            return refusal is null;
        }
    }

    /// <summary>Returns a warning in the last sixth of the certificate's lifetime. Issuers renew it before the last third.</summary>
    public static string? WarnOfExpiry(MemberChannel member, DateTimeOffset now) =>
        member.Url.Scheme == Uri.UriSchemeHttps && Read(member).Tls.ClientCertificateContext?.TargetCertificate is { } own
        && own.NotAfter - now < (own.NotAfter - own.NotBefore) / 6
            ? $"{FollowTask.ExpiryWarning}{own.NotAfter.ToUniversalTime():u} ({own.Subject}); replace it, or new connections will fail"
            : null;

    private static (SslClientAuthenticationOptions Tls, string? Problem) Read(MemberChannel member)
    {
        try
        {
            return (member.ReadTls(), null);
        }
        catch (Exception error) when (error is IOException or CryptographicException or UnauthorizedAccessException)
        {
            return (new ClientCertificates().Read(), $"the agent cannot read its certificates: {error.Message.TrimEnd('.')}");
        }
    }

    private static string DescribeRejection(SslClientAuthenticationOptions tls, Exception error) =>
        tls.ClientCertificateContext?.TargetCertificate switch
        {
            null => $"it closes the connection, probably because the agent has no certificate ({error.GetBaseException().Message})",
            var own when own.NotAfter < DateTime.Now =>
                $"the agent's certificate ({own.Subject}) has expired at {own.NotAfter.ToUniversalTime():u}",
            var own => "it, or a proxy, closes the connection after the handshake, probably because it rejects the agent's certificate "
                + $"({own.Subject}, issued by {own.Issuer})",
        };
}
