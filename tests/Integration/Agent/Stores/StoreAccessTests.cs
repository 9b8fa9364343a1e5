// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Azure.Storage.Sas;
using Raft.Agent.Stores;
using Raft.AgentApi;
using Raft.ObjectStores;
using Raft.Processes;

namespace Raft.Agent.Tests.Stores;

public sealed class StoreAccessTests
{
    private static readonly byte[] Content = [1, 2, 3];

    [Theory]
    [InlineData(StoreKind.Swift, StoreSecretKeys.S3SecretAccessKey, Traits = ["Needs", "programs"])]
    [InlineData(StoreKind.Azurite, StoreSecretKeys.AzureAccountKey, Traits = ["Needs", "extras"])]
    [InlineData(StoreKind.FakeGcs, StoreSecretKeys.GcsServiceAccountKey)]
    public async Task Missing_and_wrong_credentials_are_reported_and_can_be_corrected_without_a_restart(StoreKind kind, string key)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        using var store = bucket.Open();
        var file = Path.Combine(bucket.Settings.CredentialsDirectory!, key);
        var correct = await File.ReadAllTextAsync(file);
        using var otherKey = RSA.Create();
        var wrong = kind == StoreKind.FakeGcs ? FakeGcsServer.FormatKey(otherKey) : RandomNumberGenerator.GetHexString(64);

        File.Delete(file);
        var missing = await StoreAssert.FailsAsync(StoreFailure.AccessDenied, () => store.PutAsync("a", Content, default));
        Assert.Contains(key, missing.Message, StringComparison.Ordinal);

        bucket.WriteSecret(key, wrong);
        var denied = await StoreAssert.FailsAsync(StoreFailure.AccessDenied, () => store.PutAsync("a", Content, default));
        Assert.DoesNotContain(wrong, denied.ToString(), StringComparison.Ordinal);

        bucket.WriteSecret(key, correct);
        await store.PutAsync("a", Content, default);
    }

    [Theory]
    [InlineData(StoreKind.Azurite, StoreSecretKeys.AzureAccountKey, Traits = ["Needs", "extras"])]
    [InlineData(StoreKind.FakeGcs, StoreSecretKeys.GcsServiceAccountKey)]
    public async Task Malformed_credentials_are_rejected_and_not_included_in_the_error(StoreKind kind, string key)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        using var store = bucket.Open();
        bucket.WriteSecret(key, """{"type": "hunter2"}""");

        var exception = await StoreAssert.FailsAsync(StoreFailure.InvalidSettings, () => store.PutAsync("a", Content, default));

        Assert.DoesNotContain("hunter2", exception.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "extras")]
    public async Task Azure_accepts_a_shared_access_signature()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Azurite);
        using var store = bucket.Open();
        await store.PutAsync("a", Content, default);
        var readOnly = bucket.AzureContainer!.GenerateSasUri(BlobContainerSasPermissions.Read, DateTimeOffset.UtcNow.AddHours(1));

        bucket.WriteSecret(StoreSecretKeys.AzureSasToken, readOnly.Query);

        await StoreAssert.ContainsAsync(store, "a", Content);
        await StoreAssert.FailsAsync(StoreFailure.AccessDenied, () => store.DeleteAsync("a", default));
    }

    [Theory]
    [InlineData(StoreKind.Swift, Traits = ["Needs", "programs"])]
    [InlineData(StoreKind.Azurite, Traits = ["Needs", "extras"])]
    [InlineData(StoreKind.Minio, Traits = ["Needs", "programs"])]
    [InlineData(StoreKind.FakeGcs)]
    public async Task A_private_certificate_is_trusted_only_if_its_CA_is_configured(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        using var authority = new TestAuthority("store");
        var folder = bucket.Settings.CredentialsDirectory!;
        authority.Issue(folder, "proxy");
        using var certificate = X509Certificate2.CreateFromPemFile($"{folder}/proxy.crt", $"{folder}/proxy.key");
        await bucket.StartProxyAsync(certificate);
        var caFile = bucket.WriteSecret(StoreSecretKeys.CaCertificate, authority.Certificate.ExportCertificatePem());
        using var withoutCa = bucket.Open();
        using var withCa = bucket.Open(bucket.Settings with { CaFile = caFile });
        var content = RandomNumberGenerator.GetBytes(TestBucket.PartBytes + 1);

        await withCa.UploadAsync("a", new MemoryStream(content).CopyToAsync, default);

        await StoreAssert.ContainsAsync(withCa, "a", content);
        var exception = await StoreAssert.FailsAsync(StoreFailure.InvalidSettings, () => withoutCa.OpenReadAsync("a", default));
        Assert.Contains("certificate", exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_settings_are_rejected_before_the_first_request()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.FakeGcs);
        StoreSettings[] invalid =
        [
            new(),
            bucket.Settings with { Volume = new("/backups") },
            bucket.Settings with { Prefix = "a/../.." },
            bucket.Settings with { CaFile = bucket.WriteSecret("empty.crt", "") },
            bucket.Settings with { Gcs = new("a") { Endpoint = "localhost:9000" } },
            bucket.Settings with { Gcs = null, Azure = new("https://localhost/?sig=secret", "a") },

            // These hosts would receive the access token of the pod.
            new() { Gcs = new("a") { Endpoint = "https://localhost/.googleapis.com" } },
            new() { Azure = new("https://a.blob.core.windows.net.localhost", "a") },
        ];

        foreach (var settings in invalid)
            Assert.Equal(StoreFailure.InvalidSettings, Assert.Throws<ObjectStoreException>(() => bucket.Open(settings)).Reason);
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("a/../../outside")]
    [InlineData("/outside")]
    [InlineData("..\\outside")]
    [InlineData("a\0/outside")]
    [InlineData("directory-link/outside")]
    [InlineData("file-link")]
    public async Task Object_names_cannot_escape_the_volume(string name)
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Volume);
        using var store = bucket.Open();
        var outside = bucket.WriteSecret("outside", "secret");
        File.CreateSymbolicLink($"{bucket.Settings.Volume!.Path}/file-link", outside);
        Directory.CreateSymbolicLink($"{bucket.Settings.Volume.Path}/directory-link", "..");

        await StoreAssert.FailsAsync(StoreFailure.InvalidSettings, () => store.OpenReadAsync(name, default));
        await StoreAssert.FailsAsync(StoreFailure.InvalidSettings, () => store.PutAsync(name, Content, default));
        await StoreAssert.FailsAsync(StoreFailure.InvalidSettings, () => store.DeleteAsync(name, default));
        await StoreAssert.FailsAsync(StoreFailure.InvalidSettings, () => StoreAssert.ListsAsync(store, name + "/"));

        await StoreAssert.ListsAsync(store, "");
        Assert.Equal("secret", await File.ReadAllTextAsync(outside));
    }
}
