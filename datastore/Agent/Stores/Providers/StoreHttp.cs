// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Connections;

namespace Raft.Agent.Stores.Providers;

/// <summary>The HTTP settings and status codes that all cloud stores share.</summary>
internal static class StoreHttp
{
    public static HttpClient CreateClient(string? caFile) => new(CreateHandler(caFile)) { Timeout = Timeout.InfiniteTimeSpan };

    public static SocketsHttpHandler CreateHandler(string? caFile)
    {
        // Limit the connection lifetime, so that a long-running archiver picks up DNS changes.
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, PooledConnectionLifetime = TimeSpan.FromMinutes(5) };
        handler.ConnectCallback = HostDialer.ConnectAsync;

        // Unlike a member, a store may rely on its clients to download an intermediate certificate.
        if (caFile is not null)
            LoadAuthorities(caFile).ApplyTo(handler.SslOptions).CertificateChainPolicy!.DisableCertificateDownloads = false;
        return handler;
    }

    /// <summary>Returns the URL without a trailing slash. The error omits the value, because it might contain credentials.</summary>
    public static string CheckUrl(string url, string setting) =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }
            ? uri.AbsoluteUri.TrimEnd('/')
            : throw new ObjectStoreException(
                StoreFailure.InvalidSettings, $"invalid {setting}: expected an https:// or http:// URL without credentials or a query");

    /// <summary>Classifies a response without a known error code. A 404 alone does not prove that an object is missing.</summary>
    public static StoreFailure Classify(int status) => status switch
    {
        401 or 403 => StoreFailure.AccessDenied,
        413 or 507 => StoreFailure.Full,
        408 or 409 or 429 or 499 => StoreFailure.Unavailable,
        (>= 300 and < 500) or 501 => StoreFailure.InvalidSettings,
        _ => StoreFailure.Unavailable,
    };

    private static TrustedAuthorities LoadAuthorities(string file)
    {
        PemCertificates trusted;
        try
        {
            trusted = PemCertificates.Read(file);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new ObjectStoreException(StoreFailure.InvalidSettings, $"cannot read the CA file {file}: {exception.Message}", exception);
        }

        return trusted.All.Count > 0
            ? new(trusted.All, trusted.Annotate(file))
            : throw new ObjectStoreException(
                StoreFailure.InvalidSettings, trusted.Annotate($"the CA file {file} contains no certificate in PEM format"));
    }
}
